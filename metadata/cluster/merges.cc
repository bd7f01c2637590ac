#include "metadata/cluster/merges.h"

#include <algorithm>
#include <iterator>

#include "common/check.h"
#include "metadata/cluster/jobs.h"
#include "metadata/cluster/range_policy.h"
#include "metadata/cluster/splits.h"
#include "metadata/raft/raft.h"

namespace gabion::metadata::cluster {
namespace {

constexpr WallMicros kDatedAheadMaxUs = WallMicros{24} * 3600 * 1'000'000;
// The estimate is rough. The source decides by its exact size.
constexpr std::uint64_t kMergedEstimateMax = std::uint64_t{8} << 20;
// Of the size at which a range splits. Each half of such a split has a quarter or more, so ranges do not flap.
constexpr std::uint64_t kMergedShare = 16;
constexpr std::uint64_t kMemberLagMax = 1000;  // entries

// The group's report if it has all its replicas, and they are up to date and have room; else nullptr.
const GroupReport* report_if_healthy(const RangeInfo& range, const PlacementFacts& facts) {
  const auto found = facts.groups.find(range.group());
  if (is_moving(range) || found == facts.groups.end()) return nullptr;
  const GroupReport& report = found->second;
  const auto is_healthy = [&](const GroupReport::Member& member) {
    const NodeId node{member.node()};
    return member.role() == GroupReport::VOTER && facts.up.contains(node) && !facts.full.contains(node) &&
           member.matched() != 0 && member.matched() + kMemberLagMax >= report.committed();
  };
  return static_cast<std::size_t>(std::ranges::count_if(report.members(), is_healthy)) >= kVotersWanted ? &report : nullptr;
}

void remove_absorbed(ClusterState& state, GroupId group) {
  auto& ranges = *state.mutable_ranges();
  const auto source = std::ranges::find(ranges, group, &RangeInfo::group);
  GABION_CHECK(source != ranges.begin() && source != ranges.end(), "the source of a merge follows its target");
  RangeInfo& target = *std::prev(source);
  target.add_absorbed(source->group());
  target.mutable_absorbed()->MergeFrom(source->absorbed());
  ranges.erase(source);
}

}  // namespace

bool date_ranges(ClusterState& state, WallMicros now) {
  bool changed = false;
  for (RangeInfo& range : *state.mutable_ranges()) {
    if (range.since_us() != 0 && range.since_us() <= now + kDatedAheadMaxUs) continue;
    range.set_since_us(std::max<WallMicros>(now, 1));
    changed = true;
  }
  return changed;
}

std::vector<PendingMerge> merge_candidates(const ClusterState& state, const PlacementFacts& facts, WallMicros now) {
  const RangePolicy policy = policy_in_force(state);
  if (!policy.automatic() || state.has_merge() || !state.splits().empty()) return {};
  // A merge would make these jobs start their scans again. A scrub may run all the time.
  if (std::ranges::any_of(state.jobs(), [](const Job& job) { return active(job) && job.kind() != JOB_SCRUB; })) return {};
  std::vector<PendingMerge> candidates;
  for (int i = 1; i < state.ranges_size(); ++i) {
    const RangeInfo& source = state.ranges(i);
    const RangeInfo& target = state.ranges(i - 1);
    if (source.since_us() == 0 || source.since_us() + kMergeAgeUs > now) continue;
    const GroupReport* const report = report_if_healthy(source, facts);
    if (report == nullptr || report_if_healthy(target, facts) == nullptr) continue;
    if (report->bytes() == 0 || report->bytes() > std::min(kMergedEstimateMax, policy.split_bytes() / kMergedShare)) continue;
    PendingMerge& merge = candidates.emplace_back();
    merge.set_source(source.group());
    merge.set_target(target.group());
  }
  return candidates;
}

void finish_merge(ClusterState& state, std::uint64_t id, bool absorbed) {
  if (!state.has_merge() || state.merge().id() != id) return;
  if (absorbed) remove_absorbed(state, state.merge().source());
  state.clear_merge();
}

bool correct_merges(ClusterState& state, int place, const OwnRange& own, std::uint64_t id) {
  const GroupId group = state.ranges(place).group();
  const auto takes_part = [&state](GroupId one) {
    return state.has_merge() && (state.merge().source() == one || state.merge().target() == one);
  };
  if (place + 1 < state.ranges_size()) {
    const RangeInfo& next = state.ranges(place + 1);
    const bool is_child = std::ranges::count(own.children(), next.group(), &RangeInfo::group) != 0;
    if (is_child && (own.to().empty() || next.start() < own.to())) {
      if (takes_part(next.group())) state.clear_merge();
      remove_absorbed(state, next.group());
      return true;
    }
  }
  if (takes_part(group) && own.merge() > state.merge().id()) {
    state.clear_merge();
    return true;
  }
  if (own.verdict() != OwnRange::FROZEN || state.has_merge() || place == 0) return false;
  state.mutable_merge()->set_id(id);
  state.mutable_merge()->set_source(group);
  state.mutable_merge()->set_target(state.ranges(place - 1).group());
  return true;
}

RangeInfo ended_placement() {
  RangeInfo placement;
  placement.add_members(0);  // no node
  placement.set_settled_index(raft::kGroupEnded);
  placement.set_settled_term(raft::kGroupEnded);
  return placement;
}

bool has_missed_merge(const ClusterState& state, GroupId group, std::string_view end) {
  const RangeInfo* const range = find_range(state, group);
  if (range == nullptr || range->absorbed().empty() || end.empty()) return false;
  if (std::ranges::any_of(state.splits(), [end](const PendingSplit& split) { return split.at() == end; })) return false;
  return std::ranges::any_of(key_ranges(state),
                             [&](const KeyRange& keys) { return keys.group == group && (keys.end.empty() || end < keys.end); });
}

}  // namespace gabion::metadata::cluster
