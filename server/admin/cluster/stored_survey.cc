#include "server/admin/cluster/stored_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "common/storage_classes.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/copy_checks.h"
#include "metadata/cluster/each_group.h"
#include "metadata/tiers.h"
#include "server/admin/health/redundancy.h"

namespace gabion::serve {
namespace {

using gateway::data::CensusRecord;
using ClassBytes = std::map<std::string, std::uint64_t, std::less<>>;  // by the name that operators see

constexpr Duration kSurveyStepTime = std::chrono::seconds(2);
constexpr std::size_t kSurveyPage = 1000;
constexpr std::size_t kSurveyedManifestsMax = 1000;
constexpr std::size_t kSurveyedRepairsMax = 8000;
constexpr std::size_t kBlocksSoughtAtOnce = 32;

Context survey_step(const SurveySources& sources, Context ctx) {
  ctx.deadline = std::min(ctx.deadline, sources.clock.now() + kSurveyStepTime);
  return ctx;
}

task<Result<void>> add_class_bytes(metadata::Metadata& metadata, Context ctx, metadata::GroupId group, ClassBytes& out) {
  for (metadata::Metadata::UsagePosition after;;) {
    CO_TRY(const auto rows, co_await metadata.usage(ctx, group, after, kSurveyPage));
    for (const metadata::BucketUsage& row : rows) {
      for (const metadata::ClassUsage& usage : row.classes()) {
        if (usage.bytes() != 0) out[std::string(class_text(usage.storage_class()))] += usage.bytes();
      }
    }
    if (rows.size() < kSurveyPage) co_return Result<void>();
    after = {rows.back().bucket(), rows.back().writer()};
  }
}

task<Result<ClassBytes>> bytes_by_class(metadata::Metadata& metadata, Context ctx) {
  ClassBytes out;
  CO_TRY(auto groups, co_await metadata.groups(ctx));
  const metadata::cluster::GroupStep add = [&](metadata::GroupId group) { return add_class_bytes(metadata, ctx, group, out); };
  CO_CHECK(co_await metadata::cluster::for_each_group(std::move(groups), add));
  co_return out;
}

// What the census found under earlier profiles, and the current profile of every class that is in use.
std::vector<CodingView> coding_views(const metadata::ClusterState& state, const ring::Ring& current, const CensusRecord& census,
                                     ClassBytes in_use) {
  std::vector<CodingView> out;
  in_use.try_emplace(std::string(kStandardClass), 0);
  for (const gateway::data::CensusEntry& entry : census.entries()) {
    const gateway::data::Coding coding = gateway::data::coding_of(entry);
    const std::string name(class_text(entry.storage_class()));
    const erasure::Profile wanted = gateway::data::class_profile(state, name);
    std::uint64_t& rest = in_use[name];
    // The ring becomes narrower only after everything that was wider has been re-encoded.
    if (coding.profile == wanted || coding.profile.total() > current.width()) continue;
    rest -= std::min(rest, entry.bytes());
    const bool weak = gateway::data::is_underprotected(current, coding, wanted, metadata::cluster::rule_for_codes(state));
    out.push_back({name, coding.profile, coding.copies, entry.bytes(), wanted, weak});
  }
  for (const auto& [name, bytes] : in_use) {
    if (metadata::tier_of_class(state.tiers(), name) != nullptr) continue;
    const erasure::Profile profile = gateway::data::class_profile(state, name);
    out.push_back({name, profile, false, bytes, profile, false});
  }
  return out;
}

// too_large: more are pending than a status request examines.
task<Result<void>> add_repairs(metadata::Metadata& metadata, Context ctx, metadata::GroupId group,
                               std::vector<PendingRepair>& out) {
  for (std::string after;;) {
    CO_TRY(const auto page, co_await metadata.repairs(ctx, group, after, kSurveyPage));
    if (page.empty()) co_return Result<void>();
    after = page.back().block();
    for (const metadata::RepairIntent& intent : page) {
      PendingRepair& repair = out.emplace_back();
      repair.block = BlockId::from_raw(intent.block()).value_or(BlockId{});
      repair.group = group;
      repair.manifest = intent.manifest();
      for (const std::uint32_t shard : intent.shards()) repair.shards |= shard < 64 ? std::uint64_t{1} << shard : 0;
    }
    if (out.size() > kSurveyedRepairsMax) co_return Error(Errc::too_large, "too many repairs are pending");
  }
}

task<Result<std::vector<PendingRepair>>> pending_repairs(metadata::Metadata& metadata, Context ctx) {
  std::vector<PendingRepair> out;
  CO_TRY(auto groups, co_await metadata.groups(ctx));
  const metadata::cluster::GroupStep add = [&](metadata::GroupId group) { return add_repairs(metadata, ctx, group, out); };
  CO_CHECK(co_await metadata::cluster::for_each_group(std::move(groups), add));
  co_return out;
}

// False: not all were examined in time.
task<bool> seek_doubtful_blocks(const SurveySources& sources, Context ctx, ClusterView& view) {
  const std::vector<std::size_t> doubtful = doubtful_repairs(view);
  for (std::size_t first = 0; first < doubtful.size(); first += kBlocksSoughtAtOnce) {
    const auto batch = std::span(doubtful).subspan(first, std::min(kBlocksSoughtAtOnce, doubtful.size() - first));
    std::vector<task<Result<gateway::data::BlockHolders>>> searches;
    for (const std::size_t position : batch) searches.push_back(sources.find_holders(ctx, view.stored.repairs[position]));
    auto found = co_await gather(std::move(searches));
    for (std::size_t i = 0; i < batch.size(); ++i) {
      PendingRepair& repair = view.stored.repairs[batch[i]];
      if (found[i]) {
        repair.needed = found[i]->needed;
        repair.holders = std::move(found[i]->drives);
      } else if (found[i].error().code == Errc::not_found) {
        repair.shards = 0;
      } else {
        co_return false;
      }
    }
  }
  co_return true;
}

task<Result<void>> survey_lost(metadata::RecordFollower& records, Context ctx, StoredView& stored) {
  CO_TRY(const auto lost, co_await records.read<gateway::data::LostObject>(ctx, std::string(gateway::data::kLostRecords)));
  for (const auto& entry : lost) {
    if (entry.value.damage() == gateway::data::DAMAGE_UNAVAILABLE)
      ++stored.unavailable_objects;
    else if (entry.value.damage() != gateway::data::DAMAGE_SUSPECT)
      ++stored.damaged_objects;
  }
  CO_TRY(const std::size_t overflows, co_await records.count(ctx, std::string(gateway::data::kLostOverflowRecord)));
  stored.more_lost = overflows != 0;
  co_return Result<void>();
}

void add_scrub_report(const ClusterView& view, const gateway::data::ScrubReport& report, ScrubView& sum) {
  sum.bad_shards += report.bad_shards();
  sum.unread_shards += report.unread_shards();
  sum.verified_objects += report.verified_objects();
  sum.decrypted_objects += report.decrypted_objects();
  sum.destroyed_objects += report.destroyed_objects();
  sum.suspect_objects += report.suspect_objects();
  sum.lost_objects += report.lost_objects();
  sum.failed_listings += report.failed_listings();
  if (report.unread_tiers() && std::ranges::count(sum.unread_drives, "a remote") == 0) sum.unread_drives.emplace_back("a remote");
  for (const std::string& raw : report.unread_drives()) {
    const DriveId id = DriveId::from_raw(raw).value_or(DriveId{});
    const auto drive = std::find_if(view.drives.begin(), view.drives.end(), [&](const DriveView& d) { return d.id == id; });
    sum.unread_drives.push_back(drive != view.drives.end() ? drive->name : id.to_hex());
  }
}

task<Result<void>> survey_scrub(metadata::RecordFollower& records, Context ctx, ClusterView& view) {
  CO_TRY(const auto reports, co_await records.read<gateway::data::ScrubReport>(ctx, std::string(gateway::data::kScrubRecords)));
  for (JobView& job : view.jobs) {
    ScrubView sum;
    std::size_t reported = 0;
    for (const auto& report : reports) {
      if (report.value.job() != job.id || report.value.workers() != job.workers.size()) continue;
      add_scrub_report(view, report.value, sum);
      ++reported;
    }
    sum.metadata_problems = job.metadata_problems;
    const auto repaired =
        static_cast<std::size_t>(std::ranges::count_if(job.metadata_problems, metadata::cluster::is_repaired_copy));
    const std::size_t named = job.metadata_problems.size() - repaired;
    const std::uint64_t explained = sum.bad_shards + sum.unread_shards + sum.lost_objects + sum.failed_listings + named;
    if (job.state == JobState::done && job.failed_blocks > explained) {
      sum.metadata_problems.push_back(fmt::format("the leader's log names {} damaged or unchecked copies of the metadata",
                                                  job.failed_blocks - explained + named));
    }
    if (reported != 0 && reported == job.workers.size()) job.findings = std::move(sum);
  }
  co_return Result<void>();
}

task<Result<void>> survey_index(metadata::RecordFollower& records, Context ctx, ClusterView& view) {
  CO_TRY(const auto alarms, co_await records.read<gateway::data::IndexAlarm>(ctx, std::string(gateway::data::kIndexAlarmRecord)));
  for (const auto& alarm : alarms) {
    view.reported.push_back({Health::warn, "BLOCK_INDEX_STOPPED", alarm.value.message(),
                             "a scrub makes the node switch to another copy of its metadata: gabion admin scrub start"});
  }
  co_return Result<void>();
}

}  // namespace

// A small store is counted on the spot, so that its status never waits for the background scan.
task<std::optional<CensusRecord>> survey_census(SurveySources sources, Context ctx, const metadata::ClusterState& state,
                                                bool all_led) {
  ctx = survey_step(sources, ctx);
  std::optional<CensusRecord> census;
  const auto stored = co_await sources.records.read<CensusRecord>(ctx, std::string(gateway::data::kCensusRecord));
  if (stored && !stored->empty() && gateway::data::census_covers(stored->front().value, state)) census = stored->front().value;
  if (!all_led) co_return census;
  if (census && gateway::data::census_is_current(*census, state)) {
    const auto weak = gateway::data::underprotected_bytes(*census, state);
    if (weak && *weak == 0) co_return census;
  }
  const auto is_small = [](std::size_t manifests) { return manifests <= kSurveyedManifestsMax; };
  auto fresh = co_await gateway::data::take_census(sources.metadata, ctx, state, sources.destroyed, is_small);
  if (fresh) census = *std::move(fresh);
  co_return census;
}

task<Result<void>> survey_stored(SurveySources sources, Context ctx, const metadata::ClusterState& state, ClusterView& view) {
  StoredView& stored = view.stored;
  CO_CHECK(co_await survey_lost(sources.records, ctx, stored));
  CO_CHECK(co_await survey_scrub(sources.records, ctx, view));
  CO_CHECK(co_await survey_index(sources.records, ctx, view));
  if (state.ring().empty()) co_return Result<void>();
  // A group without a leader would only be waited for.
  const bool all_led = std::none_of(view.groups.begin(), view.groups.end(), [](const RaftGroupView& group) {
    return group.group != metadata::kRootGroup && group.leader == NodeId{};
  });
  const auto census = co_await survey_census(sources, ctx, state, all_led);
  stored.counted = census.has_value();
  Result<ClassBytes> in_use = Error(Errc::unavailable, "a group has no leader");
  if (all_led) {
    in_use = co_await bytes_by_class(sources.metadata, survey_step(sources, ctx));
    auto repairs = co_await pending_repairs(sources.metadata, survey_step(sources, ctx));
    stored.repairs_known = repairs.has_value();
    if (repairs) stored.repairs = *std::move(repairs);
  }
  if (!in_use) {  // as during a split: any class may be in use
    in_use = ClassBytes();
    for (const auto& [name, profile] : metadata::cluster::classes_of(state)) in_use->emplace(name, 0);
  }
  stored.codings = coding_views(state, stored.rings.front(), census.value_or(CensusRecord()), *std::move(in_use));
  if (stored.repairs_known && sources.find_holders) {
    stored.repairs_known = co_await seek_doubtful_blocks(sources, survey_step(sources, ctx), view);
  }
  co_return Result<void>();
}

}  // namespace gabion::serve
