#include "maintenance/remotes/places.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "client/s3/answers.h"
#include "client/s3/retry.h"
#include "common/encoding.h"
#include "common/for_each_index.h"
#include "common/log.h"
#include "maintenance/remotes/remotes.h"

namespace gabion::remotes {
namespace {

constexpr Duration kUnsafeProbeInterval = std::chrono::seconds(45);
constexpr Duration kProberTick = std::chrono::seconds(15), kVoucherTick = std::chrono::seconds(5);
constexpr std::size_t kProbesAtOnce = 8;

Error explain_timeout(const Error& error) {
  return error.code == Errc::cancelled ? Error(Errc::unavailable, "no answer within 15 seconds") : error;
}

task<Result<std::string>> read_replica_token(s3client::Client& client, s3client::ObjectName object) {
  const auto download = co_await client.get(std::move(object), std::nullopt);
  if (download) co_return co_await s3client::read_all(**download, kTokenBytesMax);
  if (download.error().code != Errc::not_found || s3client::error_code(download.error()) == "NoSuchBucket") {
    co_return download.error();
  }
  co_return std::string();
}

task<Result<void>> write_replica_token(s3client::Client& client, s3client::ObjectName object, std::string token) {
  CO_CHECK(co_await client.put(std::move(object), s3client::Body(Bytes::copy_of(token)), {}));
  co_return Result<void>();
}

// The server lists its buckets at "/", and a bucket's own domain lists its objects there. Gives the name of that bucket, and
// otherwise `claimed`, which is empty unless the URL names one.
task<Result<std::string>> find_bucket_at_root(s3client::Client& client, std::string claimed) {
  const auto answer = co_await client.call(s3client::Request("GET", s3client::ObjectName(claimed, {})));
  if (!answer && s3client::error_code(answer.error()) == "AccessDenied") co_return claimed;
  if (!answer) co_return answer.error();
  const auto name = s3client::parse_field(answer->body, "ListBucketResult", "Name");
  if (name && (claimed.empty() || *name == claimed)) co_return *name;
  if (!claimed.empty()) co_return Error(Errc::conflict, fmt::format("the host does not stand for the bucket {}", claimed));
  std::vector<s3client::ListedBucket> buckets;
  CO_CHECK(s3client::parse_buckets(answer->body, buckets));
  co_return claimed;
}

}  // namespace

Places::Places(Remotes& remotes, metadata::Metadata& metadata, Clock& clock, Rng& rng, std::uint32_t node, Home home)
    : remotes_(remotes),
      metadata_(metadata),
      clock_(clock),
      rng_(rng),
      ownership_(metadata, rng, node, std::move(home), [this](Context ctx) { return list(ctx); }),
      prober_(clock, {"places", "", kProberTick, on_leader([this] { return leads_(); })},
              [this](Context) { return probe_due(); }),
      voucher_(clock, {"homes", "", kVoucherTick},
               [this](Context) { return ownership_.holds().vouch_for_moved_nodes({.deadline = clock_.now() + kVoucherTick}); }) {}

void Places::add_source(Purpose purpose, Holds::ListPlaces source) {
  sources_[purpose] = std::move(source);
  has_all_sources_ = sources_.size() - sources_.count(Purpose::alarms) == kPurposes;
}

std::array<Periodic*, 2> Places::tasks(std::function<bool()> leads) {
  leads_ = std::move(leads);
  return {&prober_, &voucher_};
}

// It outlasts the requests to a place.
Context Places::patient_context() const {
  Context ctx;
  ctx.deadline = clock_.now() + 2 * kProbeTime;
  return ctx;
}

std::shared_ptr<s3client::Client> Places::with_time_limit(std::shared_ptr<s3client::Client> client, Duration limit) {
  return s3client::with_stopping(std::move(client), [&clock = clock_, stopping = stopping_, end = clock_.now() + limit] {
    return stopping->is_set() || clock.now() > end;
  });
}

task<Result<Connection>> Places::connect(Context ctx, std::string remote, Duration limit) {
  CO_TRY(Remote found, co_await remotes_.find(ctx, remote));
  CO_TRY(auto client, co_await remotes_.client(ctx, remote));
  co_return Connection{std::move(found.settings), with_time_limit(std::move(client), limit)};
}

task<Result<std::vector<Place>>> Places::list_for(Context ctx, std::vector<Purpose> purposes) {
  if (!has_all_sources_) co_return Error(Errc::unavailable, "the node is starting");
  std::vector<Place> out;
  for (const Purpose purpose : purposes) {
    CO_TRY(auto some, co_await sources_.at(purpose)(ctx));
    std::ranges::move(some, std::back_inserter(out));
  }
  co_return out;
}

task<Result<std::vector<Place>>> Places::list(Context ctx) {
  CO_TRY(const auto tenants, co_await remotes_.tenants(ctx));
  std::vector<Purpose> purposes = {Purpose::backup};
  if (!tenants.empty()) purposes.insert(purposes.end(), {Purpose::tier, Purpose::import, Purpose::replica});
  if (has_all_sources_ && sources_.contains(Purpose::alarms)) purposes.push_back(Purpose::alarms);
  CO_TRY(auto out, co_await list_for(ctx, std::move(purposes)));
  for (const auto& [remote, tenant] : tenants) {
    Place unused = replica_place(remote, {});
    if (!tenant.empty() && std::ranges::count(out, unused.name, &Place::name) == 0) out.push_back(std::move(unused));
  }
  co_return out;
}

// --- The probe ---

// A rule or an import that comes later is the one at fault, so that a tenant cannot make a remote class stop.
task<Result<Places::Notes>> Places::find_overlaps(Context ctx, const Place& place, const Connection& connection, bool is_new) {
  std::vector<Purpose> purposes = {Purpose::backup, Purpose::tier};
  if (is_new && place.is_exclusive()) purposes.insert(purposes.end(), {Purpose::import, Purpose::replica});
  CO_TRY(auto others, co_await list_for(ctx, std::move(purposes)));
  Notes out;
  for (Place& other : others) {
    if (!would_overlap(place, other)) continue;
    if (other.bucket.empty()) other.bucket = place.bucket;
    CO_TRY(const Connection resident, co_await connect(ctx, other.remote));
    CO_TRY(const bool overlaps, co_await reaches(connection, resident, other));
    if (!overlaps) continue;
    out.push_back(fmt::format("it overlaps with {}, which uses {}: {}", other.name, other.location(),
                              place.purpose == Purpose::import ? "import only the other buckets" : "use another bucket"));
  }
  co_return out;
}

task<Result<Findings>> Places::inspect(Context ctx, const Place& place, const Connection& connection, bool is_new) {
  CO_TRY(const auto cluster, co_await metadata_.cluster_state(lagging(ctx)));
  auto found = co_await probe_place(*connection.client, place, hex_encode(as_bytes(cluster.state.cluster_id())));
  if (!found) co_return explain_timeout(found.error());
  const auto overlaps = co_await find_overlaps(ctx, place, connection, is_new);
  if (!overlaps) co_return explain_timeout(overlaps.error());
  found->mutable_hazards()->Add(overlaps->begin(), overlaps->end());
  co_return found;
}

task<Result<Places::Notes>> Places::admit_at(Context ctx, Place place, Connection connection, s3client::Probe trial) {
  const bool writes = !trial.object.key.empty();
  if (writes) {
    CO_CHECK(co_await ownership_.check_known(ctx, place));
    CO_TRY(const bool rehearses, co_await ownership_.holds().is_rehearsal(ctx));
    CO_TRY(const std::string lineage, co_await ownership_.holds().lineage(ctx, place.remote));
    if (rehearses && !lineage.empty()) {
      co_return Error(Errc::denied, fmt::format("a rehearsal writes nothing to the restored remote {}; add one with another name",
                                                place.remote));
    }
    CO_TRY(const bool may_be_alias, co_await ownership_.holds().holds_replication(ctx));
    CO_TRY(const auto grant, co_await ownership_.records().read<Grant>(ctx, grant_record(place)));
    if (place.purpose == Purpose::replica && may_be_alias && grant.value.handovers() == 0) {
      co_return Error(Errc::denied, "no test object is written while replication is held; leave out --bucket");
    }
  }
  const auto found = co_await inspect(ctx, place, connection, true);
  if (found && !found->hazards().empty()) {
    co_return Error(Errc::conflict, fmt::format("{} is unsafe: {}", place.location(), fmt::join(found->hazards(), "; ")));
  }
  // The trial names the operation that a server refuses.
  if (!found && (!writes || s3client::retry_helps(found.error()))) co_return found.error();
  Result<Notes> notes = Notes();
  trial.keeps_forever = place.is_exclusive();
  if (writes) notes = co_await s3client::probe(*connection.client, std::move(trial));
  if (!notes) co_return explain_timeout(notes.error());
  CO_CHECK(found);
  notes->insert(notes->end(), found->notes().begin(), found->notes().end());
  co_return notes;
}

task<Result<Places::Notes>> Places::admit(Context ctx, Place place, s3client::Probe trial) {
  CO_TRY(Connection connection, co_await connect(ctx, place.remote));
  co_return co_await admit_at(ctx, std::move(place), std::move(connection), std::move(trial));
}

task<Result<Places::AdmittedRemote>> Places::admit_remote(Context ctx, Remote remote, std::string bucket) {
  CO_TRY(auto made, s3client::HttpClient::make(clock_, remote.settings));
  const Connection connection{remote.settings, with_time_limit(s3client::with_retries(std::move(made), clock_))};
  const auto unusable = [&remote](const Error& error) {
    const Error out = explain_timeout(error).within(fmt::format("{} cannot be used", remote.settings.url)).as(Errc::conflict);
    const bool needs_own_domain = s3client::error_code(error) == "PublicEndpointForbidden";  // Alibaba OSS
    return needs_own_domain ? out.followed_by("; bind a domain of your own to the bucket, and give that as the URL") : out;
  };
  const std::string claimed = s3client::bucket_of_url(remote.settings.url);
  const auto at_root = co_await find_bucket_at_root(*connection.client, claimed);
  if (!at_root) co_return unusable(at_root.error());
  if (*at_root != claimed) {
    remote.settings.url = s3client::url_of_bucket(remote.settings.url, *at_root);
    co_return co_await admit_remote(ctx, std::move(remote), std::move(bucket));
  }
  AdmittedRemote out{remote.settings.url, Notes()};
  if (bucket.empty() && remote.tenant.empty()) co_return out;
  Place place = replica_place(remote.name, bucket);
  if (remote.tenant.empty()) place.needs_owner = place.is_active = false;
  s3client::Probe trial;
  if (!bucket.empty()) trial.object = s3client::ObjectName(bucket, fmt::format(".gabion-probe-{:016x}", rng_.next()));
  trial.replicates = true;
  auto notes = co_await admit_at(ctx, std::move(place), connection, std::move(trial));
  if (!notes) co_return unusable(notes.error());
  out.notes = *std::move(notes);
  co_return out;
}

task<Result<void>> Places::probe(Place place, Duration limit) {
  if (!place.is_active || place.remote.empty()) co_return Result<void>();
  const Context ctx = patient_context();
  CO_TRY(const Connection connection, co_await connect(ctx, place.remote, limit));
  CO_TRY(const Findings found, co_await inspect(ctx, place, connection, false));
  co_return co_await ownership_.records().edit<Findings>(ctx, findings_record(place), [&](Findings& stored) { stored = found; });
}

task<Result<Findings>> Places::findings(Context ctx, Place place) {
  if (!place.is_active || place.remote.empty()) co_return Findings();
  CO_TRY(auto stored, co_await ownership_.records().read<Findings>(ctx, findings_record(place)));
  co_return std::move(stored.value);
}

task<Result<void>> Places::probe_due() {
  CO_TRY(const auto places, co_await list(lagging(patient_context())));
  const auto before = std::exchange(probed_at_, {});
  const auto probe_one = [&](std::size_t i) -> task<Result<void>> {
    const Place& place = places[i];
    if (!place.is_active || place.remote.empty()) co_return Result<void>();
    const auto remote = co_await remotes_.find(lagging(patient_context()), place.remote);
    const auto [entry, is_first] =
        probed_at_.emplace(std::pair(findings_record(place), remote ? remote->changed : 0), clock_.now());
    if (!is_first || stopping_->is_set()) co_return Result<void>();
    const auto known = co_await findings(lagging(patient_context()), place);
    const Duration interval = known && !known->hazards().empty() ? kUnsafeProbeInterval : kProbeInterval;
    if (const auto last = before.find(entry->first); last != before.end() && clock_.now() < last->second + interval) {
      entry->second = last->second;
    } else if (const auto done = co_await probe(place); !done) {
      // The place's own service reports that it does not answer.
      LOG(debug, "places", "cannot probe an external target", field("place", place.name), field("error", done.error().message));
    }
    co_return Result<void>();
  };
  co_return co_await for_each_index(places.size(), kProbesAtOnce, probe_one);
}

task<Result<std::string>> Places::tier_beside(Context ctx, Place backup) {
  if (backup.remote.empty()) co_return std::string();
  CO_TRY(const Remote remote, co_await remotes_.find(ctx, backup.remote));
  CO_TRY(const Findings own, co_await findings(ctx, backup));
  CO_TRY(const auto tiers, co_await list_for(ctx, {Purpose::tier}));
  for (const Place& tier : tiers) {
    if (!tier.is_active) continue;
    CO_TRY(const Remote other, co_await remotes_.find(ctx, tier.remote));
    CO_TRY(const Findings theirs, co_await findings(ctx, tier));
    const bool is_same_cluster = !own.cluster().empty() && own.cluster() == theirs.cluster();
    if (is_same_cluster || is_same_server(remote.settings, other.settings)) co_return tier.name;
  }
  co_return std::string();
}

// --- Ownership ---

// A replica is a bucket that applications list, so it has no token until it changes hands.
task<Result<void>> Places::keep_replica_token(Context ctx, Place place, std::shared_ptr<s3client::Client> client) {
  CO_TRY(std::string lineage, co_await ownership_.holds().lineage(ctx, place.remote));
  CO_TRY(const auto cluster, co_await metadata_.cluster_state(lagging(ctx)));
  if (lineage.empty()) lineage = cluster.state.cluster_id();
  const s3client::ObjectName object(place.bucket, std::string(kReplicaTokenPrefix) + hex_encode(as_bytes(lineage)));
  const TokenFile file{[&] { return read_replica_token(*client, object); },
                       [&](std::string token) { return write_replica_token(*client, object, std::move(token)); }};
  CO_TRY(Standing standing, co_await ownership_.check(ctx, std::move(place), file));
  if (!standing.needs_renewal) co_return Result<void>();
  co_return co_await ownership_.renew(ctx, std::move(standing), file);
}

task<Result<void>> Places::check_replica(Place place, std::shared_ptr<s3client::Client> client) {
  const Context ctx = patient_context();
  CO_TRY(const Connection connection, co_await connect(ctx, place.remote));
  CO_TRY(const Notes overlaps, co_await find_overlaps(ctx, place, connection, false));
  if (!overlaps.empty()) co_return Error(Errc::denied, fmt::format("{} is unsafe: {}", place.location(), overlaps.front()));
  const auto kept = co_await keep_replica_token(ctx, place, std::move(client));
  if (kept || !s3client::is_refusal(kept.error()) || s3client::retry_helps(kept.error())) co_return kept;
  // The credentials need no right to the token.
  co_return co_await ownership_.check_known(ctx, std::move(place));
}

task<Result<Places::Notes>> Places::take_over(Context ctx, std::vector<Place> places) {
  std::set<std::string> released;
  for (const Place& place : places) {
    if (released.insert(place.folder).second) CO_CHECK(co_await ownership_.holds().release(ctx, place));
  }
  Notes notes;
  const auto announce = [&](std::size_t i) -> task<Result<void>> {
    const Place& place = places[i];
    LOG(info, "places", "this cluster takes over a target", field("place", place.name), field("location", place.location()));
    Result<void> done;
    if (place.on_handover) done = co_await place.on_handover(ctx);
    if (place.purpose == Purpose::replica && place.is_active) {
      CO_TRY(const Connection connection, co_await connect(ctx, place.remote));
      done = co_await keep_replica_token(ctx, place, connection.client);
    }
    if (done) co_return done;
    notes.push_back(fmt::format("{} does not show the handover yet, so its former owner can still write there: {}",
                                place.location(), explain_timeout(done.error()).message));
    co_return Result<void>();
  };
  CO_CHECK(co_await for_each_index(places.size(), kProbesAtOnce, announce));
  co_return notes;
}

}  // namespace gabion::remotes
