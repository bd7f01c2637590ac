#include "server/admin/tiers/tiers_api.h"

#include <fmt/format.h>

#include "common/storage_classes.h"
#include "common/text.h"
#include "gateway/objects/names.h"
#include "gateway/upkeep/lifecycle.pb.h"
#include "gateway/usage/stock.h"
#include "maintenance/remotes/places.h"
#include "maintenance/tiering/recall.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/tiers.h"
#include "server/admin/cluster_view.h"
#include "server/admin/tiers/tier_documents.h"

namespace gabion::serve {
namespace {

using metadata::Tier;

constexpr std::uint64_t kSecondsOfDay = 86'400;
constexpr std::uint64_t kUsualKeepDeleted = 7 * kSecondsOfDay, kKeepDeletedMax = 3650 * kSecondsOfDay;
constexpr std::size_t kTierLocationMax = 512;

struct TierCall : AdminCall, TiersApi::Needs {
  metadata::Metadata& metadata;
  std::vector<std::string> notes = {};
};

task<Result<std::vector<Problem>>> tier_problems(tiering::Ledger& ledger, Context ctx, const Tier& tier,
                                                 const metadata::TierTotal& total) {
  const std::string& name = tier.storage_class();
  const std::string way_out = tier.removed() ? "; if it is gone for good: gabion admin class abandon " + name : "";
  const std::string check =
      fmt::format("check the remote's address, credentials and space: gabion admin remote check {}{}", tier.remote(), way_out);
  CO_TRY(const auto failing, co_await ledger.problems(ctx, tier.id()));
  CO_TRY(const auto verification, co_await ledger.verification(ctx, tier.id()));
  std::vector<Problem> out;
  if (const auto mismatch = std::ranges::find_if(failing, &tiering::Problem::mismatch); mismatch != failing.end()) {
    out.push_back({Health::error, "TIER_MISMATCH", mismatch->text(),
                   fmt::format("no block is written or erased there. If this cluster is the one to keep, stop any other copy "
                               "and check the remote's address, then: gabion admin place take-over class/{}{}",
                               name, way_out)});
    co_return out;
  }
  if (const auto safe = co_await ledger.check_safe(ctx, tier); !safe) {
    if (safe.error().code != Errc::conflict) co_return safe.error();
    out.push_back({Health::warn, "TIER_FAILING", safe.error().message,
                   "no more blocks are moved there. Remove the cause, then: gabion admin place check"});
  }
  if (!failing.empty()) out.push_back({Health::warn, "TIER_FAILING", failing.front().text(), check});
  if (total.failing() != 0) {
    out.push_back({Health::warn, "TIER_FAILING",
                   fmt::format("{} objects of {} cannot be moved: {}", total.failing(), name, total.problem()),
                   check + "; restore or delete what `gabion admin repair lost` lists"});
  }
  if (verification.unchecked_blocks() != 0 && !tier.removed()) {
    out.push_back(
        {Health::warn, "TIER_FAILING",
         fmt::format("{} blocks of {} could not be verified: {}", verification.unchecked_blocks(), name, verification.problem()),
         "when the remote works again: gabion admin class verify " + name});
  }
  co_return out;
}

task<Result<doc::Tier>> describe_tier(TierCall& call, const Tier& tier) {
  CO_TRY(auto totals, co_await tiering::read_totals(call.metadata, call.ctx));
  CO_TRY(const auto stock, co_await gateway::usage::take_stock(call.metadata, call.ctx, call.core.deps.clock.wall()));
  CO_TRY(const auto last, co_await call.ledger.verification(call.ctx, tier.id()));
  const metadata::TierTotal& total = totals[tier.id()];
  CO_TRY(const auto problems, co_await tier_problems(call.ledger, call.ctx, tier, total));
  doc::Tier out;
  out.name = tier.storage_class();
  out.remote = metadata::location_of(tier);
  out.notes = call.notes;
  out.remote_class = tier.remote_class();
  out.keep_deleted_seconds = tier.keep_deleted_seconds();
  for (const auto& bucket : stock.buckets()) {
    for (const auto& stored : bucket.classes()) {
      if (tier.removed() || stored.name() != out.name) continue;
      out.objects += stored.objects();
      out.bytes += stored.bytes();
    }
  }
  if (!tier.recalled_buckets().empty()) out.state = doc::TierState::recalling;
  if (tier.recalled()) out.state = out.objects == 0 && total.bytes() == 0 ? doc::TierState::recalled : doc::TierState::recalling;
  if (tier.removed()) out.state = doc::TierState::removed;
  out.remote_bytes = total.bytes();
  out.remote_stored_bytes = total.stored_bytes();
  out.waiting_objects = total.waiting();
  out.failing_objects = total.failing();
  std::ranges::transform(problems, std::back_inserter(out.problems), &Problem::message);
  out.verification = {last.ordered() > last.done() && !tier.removed(),
                      {},
                      last.blocks(),
                      last.blocks_read(),
                      last.unchecked_blocks(),
                      last.lost_objects()};
  if (last.finished_us() != 0) out.verification.finished = doc::Time{last.finished_us()};
  co_return out;
}

// A removed one only if no other has the name.
task<Result<Tier>> find_tier(TierCall& call) {
  CO_TRY(const auto current, co_await call.metadata.cluster_state(call.ctx));
  const auto& tiers = current.state.tiers();
  if (const Tier* const tier = metadata::tier_of_class(tiers, call.name)) co_return *tier;
  if (const auto removed = std::ranges::find(tiers, call.name, &Tier::storage_class); removed != tiers.end()) co_return *removed;
  co_return Error(Errc::not_found, fmt::format("{} is not a remote class; see: gabion admin class ls", call.name));
}

task<Result<doc::TierList>> list_tiers(TierCall& call) {
  CO_TRY(const auto current, co_await call.metadata.cluster_state(call.ctx));
  doc::TierList out;
  for (const Tier& tier : current.state.tiers()) {
    CO_TRY(out.items.emplace_back(), co_await describe_tier(call, tier));
  }
  co_return out;
}

task<Result<doc::Tier>> show_tier(TierCall& call) {
  CO_TRY(const Tier tier, co_await find_tier(call));
  co_return co_await describe_tier(call, tier);
}

// Options that are not given stay as they are.
Result<Tier> wanted_tier(const TierCall& call, const doc::TierSettings& given, const Tier* known) {
  std::string_view location = trim(given.remote);
  while (location.ends_with('/')) location.remove_suffix(1);
  const auto parts = split(location, '/');
  const auto is_odd = [](std::string_view part) {
    return part.empty() || part == "." || part == ".." || std::ranges::any_of(part, [](unsigned char c) { return c < ' '; });
  };
  if (parts.size() < 2 || location.size() > kTierLocationMax || std::ranges::any_of(parts, is_odd)) {
    return Error(Errc::invalid,
                 "the target of a remote class is REMOTE/BUCKET[/PREFIX], of at most 512 bytes; see: gabion admin remote ls");
  }
  Tier out;
  out.set_id(known != nullptr ? known->id() : call.core.deps.rng.next() | 1);
  out.set_storage_class(call.name);
  out.set_remote(std::string(parts[0]));
  out.set_bucket(std::string(parts[1]));
  if (parts.size() > 2) out.set_prefix(std::string(location.substr(parts[0].size() + parts[1].size() + 2)));
  out.set_remote_class(given.remote_class.value_or(known != nullptr ? known->remote_class() : ""));
  if (is_archive_class(out.remote_class())) {
    return Error(Errc::invalid,
                 fmt::format("blocks must be readable at once, so their class at the remote cannot be {}", out.remote_class()));
  }
  const auto keep = given.keep_deleted_seconds.value_or(known != nullptr ? known->keep_deleted_seconds() : kUsualKeepDeleted);
  if (keep > kKeepDeletedMax) return Error(Errc::invalid, "deleted blocks are kept for at most 3650 days");
  out.set_keep_deleted_seconds(keep);
  return out;
}

task<Result<void>> probe_tier(TierCall& call, const Tier& tier) {
  CO_TRY(const remotes::Remote remote, co_await call.remotes.find(call.ctx, tier.remote()));
  if (!remote.tenant.empty()) {
    co_return Error(
        Errc::denied,
        fmt::format(
            "the tenant {} may replicate to this remote, and could overwrite the blocks there: use a remote without a tenant",
            remote.tenant));
  }
  CO_TRY(call.notes, co_await call.remotes.places().admit(call.ctx, tiering::place_of(tier), tiering::trial_of(tier)));
  co_return Result<void>();
}

task<Result<doc::Tier>> set_tier(TierCall& call, doc::TierSettings given) {
  CO_TRY(auto current, co_await call.metadata.cluster_state(call.ctx));
  const Tier* const known = metadata::tier_of_class(current.state.tiers(), call.name);
  CO_TRY(const Tier tier, wanted_tier(call, given, known));
  // Other changes must be possible while the remote is full.
  const bool is_untried = known == nullptr || known->remote_class() != tier.remote_class();
  const metadata::cluster::Edit define = [&](metadata::ClusterState& state) { return metadata::cluster::set_tier(state, tier); };
  CO_CHECK(define(current.state));
  if (is_untried) {
    const auto tried = co_await probe_tier(call, tier);
    if (!tried) co_return tried.error().within("the remote cannot be used").as(Errc::conflict);
  }
  CO_CHECK(co_await metadata::cluster::edit_state(call.metadata, call.ctx, define));
  // So that a lifecycle rule can name the class as soon as the answer is there.
  Clock& clock = call.core.deps.clock;
  for (const TimePoint end = clock.now() + std::chrono::seconds(5); clock.now() < end;) {
    const auto view = call.core.deps.placement.view();
    if (const Tier* const heard = view->tier(tier.id()); heard != nullptr && !heard->recalled()) break;
    co_await clock.sleep(std::chrono::milliseconds(20));
  }
  co_return co_await show_tier(call);
}

task<Result<doc::Tier>> verify_tier(TierCall& call, doc::TierVerifyOrder given) {
  CO_TRY(const Tier tier, co_await find_tier(call));
  const std::uint64_t percent = given.read_percent.value_or(tiering::kUsualReadPercent);
  if (percent > 100) co_return Error(Errc::invalid, "at most 100% of the blocks can be read");
  if (tier.removed()) co_return Error(Errc::not_found, call.name + " was removed");
  CO_CHECK(co_await call.ledger.order_verification(call.ctx, tier.id(), percent));
  co_return co_await show_tier(call);
}

task<Result<metadata::BucketId>> bucket_to_recall(TierCall& call, std::string tenant, std::string name) {
  if (tenant.empty() || name.empty()) co_return Error(Errc::invalid, "the recall of one bucket needs its name and its tenant");
  CO_CHECK(co_await call.tenants.catch_up(call.ctx));
  const auto bucket = co_await call.metadata.bucket(call.ctx, gateway::objects::bucket_record(call.tenants, name, tenant));
  if (!bucket && bucket.error().code != Errc::not_found) co_return bucket.error();
  if (!bucket || bucket->owner() != tenant)
    co_return Error(Errc::not_found, fmt::format("the tenant {} has no bucket {}", tenant, name));
  const auto document = co_await call.metadata.document(call.ctx, bucket->id(), metadata::DOCUMENT_LIFECYCLE);
  if (!document && document.error().code != Errc::not_found) co_return document.error();
  gateway::upkeep::Rules rules;
  if (document && !rules.ParseFromString(document->content()))
    co_return Error(Errc::corrupt, "its lifecycle rules cannot be read");
  for (const gateway::upkeep::Rule& rule : rules.rules()) {
    for (const auto* transitions : {&rule.transitions(), &rule.noncurrent_transitions()}) {
      if (!rule.enabled() || std::ranges::count(*transitions, call.name, &gateway::upkeep::Transition::storage_class) == 0)
        continue;
      co_return Error(Errc::denied,
                      fmt::format("the lifecycle rule '{}' of {} would move the objects to {} again: change it first", rule.id(),
                                  name, call.name));
    }
  }
  co_return bucket->id();
}

task<Result<doc::Tier>> recall_tier(TierCall& call, doc::TierRecallOrder given) {
  CO_TRY(const Tier tier, co_await find_tier(call));
  metadata::BucketId bucket = 0;
  if (given.tenant || given.bucket) {
    CO_TRY(bucket, co_await bucket_to_recall(call, given.tenant.value_or(""), given.bucket.value_or("")));
  }
  const auto order = [bucket](Tier& stored) {
    if (bucket == 0)
      stored.set_recalled(true);
    else if (std::ranges::count(stored.recalled_buckets(), bucket) == 0)
      stored.add_recalled_buckets(bucket);
  };
  CO_CHECK(co_await tiering::edit_tier(call.metadata, call.ctx, tier.id(), order));
  co_return co_await show_tier(call);
}

task<Result<doc::Tier>> accept_tier(TierCall& call) {
  CO_TRY(const Tier tier, co_await find_tier(call));
  CO_CHECK(co_await call.remotes.places().ownership().holds().release(call.ctx, tiering::place_of(tier)));
  CO_CHECK(co_await call.ledger.accept(call.ctx, tier));
  co_return co_await show_tier(call);
}

task<Result<doc::TierList>> abandon_tier(TierCall& call) {
  CO_TRY(const auto current, co_await call.metadata.cluster_state(call.ctx));
  for (const Tier& tier : current.state.tiers()) {
    if (tier.removed() && tier.storage_class() == call.name) CO_CHECK(co_await call.ledger.note_abandoned(call.ctx, tier));
  }
  const metadata::cluster::Edit abandon = [&](metadata::ClusterState& state) {
    Result<void> found =
        Error(Errc::denied, fmt::format("only a removed class can be abandoned; first: gabion admin class rm {}", call.name));
    for (Tier& tier : *state.mutable_tiers()) {
      if (!tier.removed() || tier.storage_class() != call.name) continue;
      tier.set_abandoned(true);
      found = Result<void>();
    }
    return found;
  };
  CO_CHECK(co_await metadata::cluster::edit_state(call.metadata, call.ctx, abandon));
  co_return co_await list_tiers(call);
}

constexpr std::array kTierRoutes = {
    route_to<TierCall, list_tiers>(doc::kListTiers),    route_to<TierCall, show_tier>(doc::kGetTier),
    route_to<TierCall, set_tier>(doc::kSetTier),        route_to<TierCall, verify_tier>(doc::kVerifyTier),
    route_to<TierCall, recall_tier>(doc::kRecallTier),  route_to<TierCall, accept_tier>(doc::kAcceptTier),
    route_to<TierCall, abandon_tier>(doc::kAbandonTier)};

}  // namespace

AdminRoutes TiersApi::routes() { return routes_with(kTierRoutes, {.is_strict = true}, needs_, needs_.core.deps.metadata); }

task<Result<void>> TiersApi::report(Context ctx, ClusterView& view) {
  const auto known = needs_.core.deps.placement.view();
  if (known->tiers.empty()) co_return Result<void>();
  // A group without a leader is a finding of its own, and must not delay the status.
  Context briefly = ctx;
  briefly.deadline = std::min(ctx.deadline, needs_.core.deps.clock.now() + std::chrono::seconds(2));
  auto totals = co_await tiering::read_totals(needs_.core.deps.metadata, briefly);
  for (const Tier& tier : known->tiers) {
    const metadata::TierTotal total = totals ? (*totals)[tier.id()] : metadata::TierTotal();
    CO_TRY(const auto problems, co_await tier_problems(needs_.ledger, ctx, tier, total));
    view.reported.insert(view.reported.end(), problems.begin(), problems.end());
  }
  CO_CHECK(totals);
  co_return Result<void>();
}

task<Result<void>> TiersApi::add_to_receipt(Context ctx, const gateway::data::Destruction&, boost::json::object& receipt) {
  CO_TRY(const auto locations, co_await needs_.ledger.abandoned_locations(ctx));
  if (!locations.empty()) receipt["blocksMayRemainAt"] = boost::json::array(locations.begin(), locations.end());
  co_return Result<void>();
}

task<Result<std::vector<remotes::Place>>> TiersApi::places(Context ctx) const {
  CO_TRY(const auto current, co_await needs_.core.deps.metadata.cluster_state(ctx));
  std::vector<remotes::Place> out;
  for (const Tier& tier : current.state.tiers()) {
    remotes::Place& place = out.emplace_back(tiering::place_of(tier));
    place.on_handover = [this, tier](Context of_handover) { return needs_.ledger.accept(of_handover, tier); };
  }
  co_return out;
}

}  // namespace gabion::serve
