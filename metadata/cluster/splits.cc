#include "metadata/cluster/splits.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/bytes.h"
#include "common/check.h"

namespace gabion::metadata::cluster {

std::string boundary_at(BucketId bucket, std::string_view key) {
  std::string out;
  append_be64(out, bucket);
  return out.append(key);
}

Boundary boundary_of(std::string_view start) {
  Boundary out;
  GABION_CHECK(start.size() >= sizeof out.bucket, "a range begins with the id of a bucket");
  out.bucket = load_be64(start.data());
  out.key = start.substr(sizeof out.bucket);
  return out;
}

std::vector<KeyRange> key_ranges(const ClusterState& state) {
  std::vector<KeyRange> out;
  for (const RangeInfo& range : state.ranges()) {
    if (!out.empty()) out.back().end = range.start();
    out.push_back({range.start(), "", range.group()});
  }
  if (out.empty()) out.push_back({});
  return out;
}

const RangeInfo* find_range(const ClusterState& state, GroupId group) {
  const auto found = std::ranges::find(state.ranges(), group, &RangeInfo::group);
  return found == state.ranges().end() ? nullptr : &*found;
}

bool is_splitting(const ClusterState& state, GroupId group) {
  return std::ranges::count(state.splits(), group, &PendingSplit::parent) != 0;
}

int replicas_on(const ClusterState& state, NodeId node) {
  const auto may_hold = [node](const RangeInfo* range) {
    return range == nullptr || range->members().empty() ||
           std::ranges::count(range->members(), static_cast<std::uint32_t>(node)) != 0;
  };
  int count = state.ranges().empty() ? 1 : 0;
  for (const RangeInfo& range : state.ranges()) count += may_hold(&range) ? 1 : 0;
  for (const PendingSplit& split : state.splits()) count += may_hold(find_range(state, split.parent())) ? 1 : 0;
  return count;
}

namespace {

// The child begins on the nodes of its parent.
Result<void> check_room_for_child(const ClusterState& state, GroupId parent) {
  const RangeInfo* const range = find_range(state, parent);
  std::vector<std::uint32_t> hosts;
  if (range != nullptr) hosts.assign(range->members().begin(), range->members().end());
  if (hosts.empty()) {
    hosts.push_back(0);  // no node: it counts only the groups that may be anywhere
    for (const NodeInfo& node : state.nodes()) {
      if (node.metadata() && !node.out()) hosts.push_back(node.id());
    }
  }
  for (const std::uint32_t host : hosts) {
    if (replicas_on(state, NodeId{host}) < kReplicasMax) continue;
    return Error(Errc::denied, fmt::format("a node of group {} already holds the maximum of {} groups; add metadata nodes, and "
                                           "move replicas to them", parent, kReplicasMax));
  }
  return {};
}

}  // namespace

Result<PendingSplit> begin_split(ClusterState& state, std::string at) {
  if (at.size() > sizeof(BucketId) && is_disk(boundary_of(at).bucket)) {
    return Error(Errc::invalid, "a disk cannot be split, because one group must hold all of its folders; give no key to split "
                                "at the start of the disk");
  }
  const auto ranges = key_ranges(state);
  const auto after = std::upper_bound(ranges.begin(), ranges.end(), at,
                                      [](const std::string& key, const KeyRange& range) { return key < range.start; });
  const KeyRange& range = *std::prev(after);  // the first range begins before everything
  if (range.start == at) {
    return Error(Errc::denied, fmt::format("group {}'s range begins there already; see: gabion admin range ls", range.group));
  }
  for (const PendingSplit& pending : state.splits()) {
    if (pending.parent() != range.group) continue;
    return Error(Errc::conflict, fmt::format("group {} is being split now, for group {}; wait until that is done: gabion admin "
                                             "range ls", range.group, pending.child()));
  }
  if (state.has_merge() && (state.merge().source() == range.group || state.merge().target() == range.group)) {
    return Error(Errc::conflict, fmt::format("group {} is being merged into group {} now; try again when that is done",
                                             state.merge().source(), state.merge().target()));
  }
  if (state.splits_size() >= kSplitsMax) {
    return Error(Errc::conflict, fmt::format("{} splits are under way already; wait until one is done: gabion admin range ls",
                                             state.splits_size()));
  }
  if (static_cast<int>(ranges.size()) + state.splits_size() >= kGroupsMax) {
    return Error(Errc::denied, fmt::format("the cluster already has the maximum of {} groups", kGroupsMax));
  }
  TRY_OK(check_room_for_child(state, range.group));
  if (state.last_group() == 0) state.mutable_tracking();  // nothing is shared yet
  state.set_last_group(state.last_group() + 1);
  PendingSplit& split = *state.add_splits();
  split.set_parent(range.group);
  split.set_child(state.last_group());
  split.set_at(std::move(at));
  return split;
}

bool finish_split(ClusterState& state, GroupId child) {
  auto& splits = *state.mutable_splits();
  const auto split = std::find_if(splits.begin(), splits.end(), [&](const PendingSplit& s) { return s.child() == child; });
  if (split == splits.end()) return false;
  if (state.ranges_size() == 0) state.add_ranges()->set_group(kRootGroup);
  RangeInfo& range = *state.add_ranges();
  range.set_start(split->at());
  range.set_group(child);
  range.set_parent(split->parent());
  if (const RangeInfo* const parent = find_range(state, split->parent())) *range.mutable_members() = parent->members();
  std::sort(state.mutable_ranges()->begin(), state.mutable_ranges()->end(),
            [](const RangeInfo& a, const RangeInfo& b) { return a.start() < b.start(); });
  splits.erase(split);
  return true;
}

}  // namespace gabion::metadata::cluster
