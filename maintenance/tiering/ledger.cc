#include "maintenance/tiering/ledger.h"

#include <fmt/format.h>

#include "common/log.h"
#include "metadata/cluster/each_group.h"
#include "metadata/tiers.h"

namespace gabion::tiering {
namespace {

constexpr std::string_view kAbandonedRecords = "tiers/abandoned/";

std::string record_key(std::uint64_t tier, std::string_view name) { return fmt::format("tiers/{:016x}/{}", tier, name); }

}  // namespace

remotes::TokenFile Ledger::token_file(Context ctx, const Tier& tier) {
  return {[this, ctx, tier] { return remotes_.read_token(ctx, tier); },
          [this, ctx, tier](std::string token) { return remotes_.write_token(ctx, tier, std::move(token)); }};
}

task<Result<remotes::Standing>> Ledger::check_token(Context ctx, Tier tier) {
  return ownership_.check(ctx, place_of(tier), token_file(ctx, tier));
}

task<Result<void>> Ledger::renew_token(Context ctx, Tier tier, remotes::Standing standing) {
  return ownership_.renew(ctx, std::move(standing), token_file(ctx, tier));
}

task<Result<void>> Ledger::contest(Context ctx, Tier tier) {
  return ownership_.contest(ctx, place_of(tier), token_file(ctx, tier));
}

task<Result<void>> Ledger::accept(Context ctx, Tier tier) {
  CO_CHECK(co_await order_verification(ctx, tier.id(), kUsualReadPercent));
  CO_TRY(remotes::Standing standing, co_await check_token(ctx, tier));
  if (standing.needs_renewal) CO_CHECK(co_await renew_token(ctx, tier, std::move(standing)));
  for (const char* const work : {"contact", "erase"}) co_await report(ctx, tier.id(), work, Result<void>());
  co_return Result<void>();
}

task<Result<void>> Ledger::check_safe(Context ctx, Tier tier) {
  CO_TRY(const auto found, co_await records_.read<remotes::Findings>(ctx, findings_record(place_of(tier))));
  if (tier.removed() || found.value.hazards().empty()) co_return Result<void>();
  co_return Error(Errc::conflict, fmt::format("{} at {} is unsafe: {}", tier.storage_class(), metadata::location_of(tier),
                                              found.value.hazards(0)));
}

task<void> Ledger::report(Context ctx, std::uint64_t tier, std::string work, Result<void> outcome) {
  auto stored = co_await records_.read<Problem>(ctx, record_key(tier, "problem/" + work));
  if (!stored || (outcome && stored->revision == 0)) co_return;  // the next attempt reports again
  if (outcome) {
    co_await records_.erase(ctx, stored->key, stored->revision);
  } else if (stored->value.text() != outcome.error().message) {
    LOG(warn, "tiering", "work on a remote class fails, will retry", field("work", work),
        field("error", outcome.error().message));
    stored->value.set_text(outcome.error().message);
    stored->value.set_mismatch(outcome.error().code == Errc::denied);
    co_await records_.replace(ctx, *stored);
  }
}

task<Result<std::vector<Problem>>> Ledger::problems(Context ctx, std::uint64_t tier) {
  CO_TRY(const auto found, co_await records_.list<Problem>(ctx, record_key(tier, "problem/")));
  std::vector<Problem> out;
  for (const auto& stored : found) {
    // A stored record under "rules" is the finding of a probe, not a problem of the tier.
    if (!stored.key.ends_with("/rules")) out.push_back(stored.value);
  }
  co_return out;
}

task<Result<Verification>> Ledger::verification(Context ctx, std::uint64_t tier) {
  CO_TRY(auto stored, co_await records_.read<Verification>(ctx, record_key(tier, "verification")));
  co_return std::move(stored.value);
}

task<Result<void>> Ledger::order_verification(Context ctx, std::uint64_t tier, std::uint64_t read_percent) {
  const std::function<void(Verification&)> order = [=](Verification& stored) {
    stored.set_read_percent(std::max(read_percent, stored.ordered() > stored.done() ? stored.read_percent() : 0));
    stored.set_ordered(stored.ordered() + 1);
  };
  co_return co_await records_.edit(ctx, record_key(tier, "verification"), order);
}

task<Result<void>> Ledger::finish_verification(Context ctx, std::uint64_t tier, Verification result) {
  const std::function<void(Verification&)> finish = [&](Verification& stored) {
    result.set_ordered(stored.ordered());
    result.set_read_percent(stored.read_percent());
    stored = result;
  };
  co_return co_await records_.edit(ctx, record_key(tier, "verification"), finish);
}

task<Result<void>> Ledger::note_abandoned(Context ctx, Tier tier) {
  const auto locate = [&](Abandoned& record) { record.set_location(metadata::location_of(tier)); };
  co_return co_await records_.edit<Abandoned>(ctx, fmt::format("{}{:016x}", kAbandonedRecords, tier.id()), locate);
}

task<Result<std::vector<std::string>>> Ledger::abandoned_locations(Context ctx) {
  CO_TRY(const auto found, co_await records_.list<Abandoned>(ctx, std::string(kAbandonedRecords)));
  std::vector<std::string> out;
  std::ranges::transform(found, std::back_inserter(out), [](const auto& record) { return record.value.location(); });
  co_return out;
}

task<Result<void>> Ledger::forget(Context ctx, std::uint64_t tier) {
  CO_TRY(const auto all, co_await records_.list<Abandoned>(ctx, record_key(tier, "")));  // only their keys are used
  for (const auto& record : all) CO_CHECK(co_await records_.erase(ctx, record.key, record.revision));
  co_return Result<void>();
}

task<Result<std::map<std::uint64_t, metadata::TierTotal>>> read_totals(metadata::Metadata& metadata, Context ctx) {
  std::map<std::uint64_t, metadata::TierTotal> out;
  const metadata::cluster::GroupStep add = [&](metadata::GroupId group) -> task<Result<void>> {
    CO_TRY(const auto page, co_await metadata.tiering(ctx, group, metadata::TierRequest()));
    for (const metadata::TierTotal& total : page.totals()) {
      metadata::TierTotal& sum = out[total.tier()];
      sum.set_bytes(sum.bytes() + total.bytes());
      sum.set_stored_bytes(sum.stored_bytes() + total.stored_bytes());
      sum.set_waiting(sum.waiting() + total.waiting());
      sum.set_failing(sum.failing() + total.failing());
      if (!total.problem().empty()) sum.set_problem(total.problem());
    }
    co_return Result<void>();
  };
  CO_TRY(auto groups, co_await metadata.groups(ctx));
  CO_CHECK(co_await metadata::cluster::for_each_group(std::move(groups), add));
  co_return out;
}

}  // namespace gabion::tiering
