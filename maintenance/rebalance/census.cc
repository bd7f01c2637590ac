#include "maintenance/rebalance/census.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "common/log.h"
#include "gateway/data/group_walk.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/cluster/jobs.h"
#include "metadata/cluster/survival.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kManifestsCountedPerPage = 256;
constexpr Duration kCensusPoll = std::chrono::seconds(1);
constexpr Duration kCensusRetryMax = std::chrono::minutes(1);
constexpr int kCensusRestFactor = 20;  // repeated scans take at most a twentieth of the time
constexpr WallMicros kCensusAgeMax = 86'400'000'000;

std::string classes_signature(const metadata::ClusterState& state) {
  std::string out = erasure::to_string(class_profile(state, {}));
  for (const auto& [name, profile] : metadata::cluster::classes_of(state)) {
    out += fmt::format(" {}={}", name, erasure::to_string(profile));
  }
  return out;
}

std::string conditions_signature(const metadata::ClusterState& state) {
  std::uint64_t reencoded = 0;
  for (const metadata::Job& job : state.jobs()) {
    if (job.kind() == metadata::JOB_REENCODE && !metadata::cluster::active(job)) reencoded = job.id();
  }
  // A ring that changes no class changes no count.
  const std::uint64_t epoch = state.classes_epoch();
  return fmt::format("ring={} settled={} reencoded={} level={}", epoch, metadata::cluster::oldest_ring(state) >= epoch, reencoded,
                     state.level());
}

bool has_wasteful_copies(const CensusRecord& census, const metadata::ClusterState& state) {
  return std::any_of(census.entries().begin(), census.entries().end(), [&](const CensusEntry& entry) {
    return is_wasteful(coding_of(entry), class_profile(state, entry.storage_class()));
  });
}

}  // namespace

task<Result<CensusRecord>> take_census(metadata::Metadata& metadata, Context ctx, metadata::ClusterState state,
                                       KeyDestroyed destroyed, std::function<bool(std::size_t)> may_continue) {
  std::map<std::tuple<std::string, unsigned, unsigned, bool, bool>, std::uint64_t> bytes;
  std::size_t seen = 0;
  GroupWalk groups(metadata);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) break;
    for (metadata::ManifestId last = 0;;) {
      CO_TRY(const auto page, co_await metadata.manifests(ctx, *group, last, kManifestsCountedPerPage));
      if (page.empty()) break;
      last = page.back().id;
      for (const auto& [id, manifest] : page) {
        if (manifest.blocks().empty() || destroyed(manifest.wrapped_key())) continue;
        const Coding coding = coding_of(manifest);
        bytes[{manifest.storage_class(), coding.profile.data, coding.profile.parity, coding.copies, coding.oversized}] +=
            manifest.size();
      }
      seen += page.size();
      if (!may_continue(seen)) co_return Error(Errc::cancelled, "the census was interrupted");
    }
  }
  CensusRecord census;
  census.set_classes(classes_signature(state));
  census.set_conditions(conditions_signature(state));
  for (const auto& [coding, sum] : bytes) {
    CensusEntry& entry = *census.add_entries();
    entry.set_storage_class(std::get<0>(coding));
    entry.set_data_shards(std::get<1>(coding));
    entry.set_parity_shards(std::get<2>(coding));
    entry.set_copies(std::get<3>(coding));
    entry.set_oversized(std::get<4>(coding));
    entry.set_bytes(sum);
  }
  co_return census;
}

bool census_covers(const CensusRecord& census, const metadata::ClusterState& state) {
  return census.classes() == classes_signature(state);
}

bool census_is_current(const CensusRecord& census, const metadata::ClusterState& state) {
  return census_covers(census, state) && census.conditions() == conditions_signature(state);
}

Coding coding_of(const CensusEntry& entry) {
  return {{entry.data_shards(), entry.parity_shards()}, entry.copies(), entry.oversized()};
}

erasure::Profile class_profile(const metadata::ClusterState& state, std::string_view storage_class) {
  const auto classes = metadata::cluster::classes_of(state);
  const auto found = classes.find(storage_class);
  return found != classes.end() ? found->second : erasure::Profile{state.data_shards(), state.parity_shards()};
}

Result<std::uint64_t> underprotected_bytes(const CensusRecord& census, const metadata::ClusterState& state) {
  std::uint64_t sum = 0;
  if (census.entries().empty()) return sum;
  TRY(const ring::Ring ring, ring::Ring::decode(state.ring()));
  const ring::Height rule = metadata::cluster::rule_for_codes(state);
  for (const CensusEntry& entry : census.entries()) {
    if (is_underprotected(ring, coding_of(entry), class_profile(state, entry.storage_class()), rule)) sum += entry.bytes();
  }
  return sum;
}

CensusTaker::CensusTaker(metadata::Metadata& metadata, metadata::RecordFollower& records, Clock& clock, CensusOptions options)
    : Periodic(clock, {"census", "cannot count the stored data, will retry", kCensusPoll, on_leader(options.leads)}),
      metadata_(metadata),
      records_(records),
      clock_(clock),
      options_(std::move(options)) {}

void CensusTaker::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_underprotected_bytes", "Bytes that are less protected than their storage class. Reported by the leader.",
               "", [this] { return static_cast<double>(underprotected_.load()); });
}

task<Result<void>> CensusTaker::step(Context ctx) {
  if (failing_ && clock_.now() < rested_) co_return skipped();
  const auto done = co_await keep_current(ctx);
  failing_ = !done && done.error().code != Errc::cancelled;
  if (failing_) rested_ = std::min(rested_, clock_.now() + kCensusRetryMax);
  co_return done;
}

task<Result<void>> CensusTaker::keep_current(Context ctx) {
  CO_TRY(const auto current, co_await metadata_.cluster_state(lagging(ctx)));
  const metadata::ClusterState& state = current.state;
  CO_TRY(const auto stored, co_await records_.read<CensusRecord>(lagging(ctx), std::string(kCensusRecord)));
  CensusRecord census = stored.empty() ? CensusRecord() : stored.front().value;
  // Erased at once: it would look valid again if the classes were changed back, though other profiles were written meanwhile.
  if (!stored.empty() && !census_covers(census, state)) {
    CO_CHECK(co_await records_.erase(ctx, stored.front().key, stored.front().revision));
  }
  CO_TRY(std::uint64_t weak, underprotected_bytes(census, state));
  const bool outdated = !census_is_current(census, state) || clock_.wall() > census.counted_us() + kCensusAgeMax;
  if (outdated || (weak != 0 && clock_.now() >= rested_)) {
    CO_TRY(CensusRecord fresh, co_await scan(ctx, state));
    fresh.set_counted_us(outdated ? clock_.wall() : census.counted_us());
    if (fresh.SerializeAsString() != census.SerializeAsString()) {
      CO_CHECK(co_await records_.write(ctx, std::string(kCensusRecord), fresh.SerializeAsString()));
    }
    census = std::move(fresh);
    CO_TRY(weak, underprotected_bytes(census, state));
  }
  underprotected_ = weak;
  const bool due = weak != 0 || has_wasteful_copies(census, state);
  if (!due || !metadata::cluster::may_start_protecting(state, clock_.wall())) co_return Result<void>();
  co_return co_await start_reencoding(ctx, state);
}

task<Result<CensusRecord>> CensusTaker::scan(Context ctx, metadata::ClusterState state) {
  const TimePoint began = clock_.now();
  const auto may_continue = [this](std::size_t) { return !stopping() && options_.leads(); };
  auto census = co_await take_census(metadata_, ctx, std::move(state), options_.destroyed, may_continue);
  rested_ = clock_.now() + (clock_.now() - began) * kCensusRestFactor;
  co_return census;
}

// `state` is the one that the census was judged by.
task<Result<void>> CensusTaker::start_reencoding(Context ctx, metadata::ClusterState state) {
  metadata::cluster::Facts facts;
  facts.now_us = clock_.wall();
  std::uint64_t job = 0;
  const std::string reason = underprotected_ != 0 ? "old data is less protected than its storage class"
                                                  : "small objects are stored as copies and take less space erasure-coded";
  const auto start = [&](metadata::ClusterState& now) -> Result<void> {
    const bool changed = now.ring_epoch() != state.ring_epoch() || conditions_signature(now) != conditions_signature(state);
    if (changed || !metadata::cluster::may_start_protecting(now, facts.now_us)) {
      return Error(Errc::cancelled, "the cluster changed during the census");
    }
    job = metadata::cluster::start_job(now, metadata::JOB_REENCODE, reason, facts);
    return {};
  };
  CO_CHECK(co_await metadata::cluster::edit_state(metadata_, ctx, start));
  LOG(info, "census", "started re-encoding", field("job", job), field("reason", reason), field("bytes", underprotected_.load()));
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
