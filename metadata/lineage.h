// Which metadata group another was split from, or merged into. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "metadata/metadata.h"

namespace gabion::metadata {

// Absent for group 0, and after a split that ended at feature level 0.
inline std::optional<GroupId> parent_group(GroupId group, const ClusterState& state) {
  for (const PendingSplit& split : state.splits()) {
    if (split.child() == group) return split.parent();
  }
  for (const RangeInfo& range : state.ranges()) {
    if (range.group() == group && range.has_parent()) return range.parent();
  }
  return std::nullopt;
}

// The nearest group that `group` descends from and that is `wanted`.
template <class Wanted>
std::optional<GroupId> ancestor_group(GroupId group, const ClusterState& state, Wanted wanted) {
  for (auto parent = parent_group(group, state); parent && *parent < group; parent = parent_group(group, state)) {
    if (wanted(*parent)) return parent;
    group = *parent;
  }
  return std::nullopt;
}

// The `wanted` group from whose position a reader of journals continues in `group`: an ancestor, or one that it has absorbed.
template <class Wanted>
std::optional<GroupId> predecessor_group(GroupId group, const ClusterState& state, Wanted wanted) {
  if (const auto ancestor = ancestor_group(group, state, wanted)) return ancestor;
  const auto range = std::ranges::find(state.ranges(), group, &RangeInfo::group);
  if (range == state.ranges().end()) return std::nullopt;
  const auto absorbed = std::ranges::find_if(range->absorbed(), wanted);
  return absorbed == range->absorbed().end() ? std::nullopt : std::optional(*absorbed);
}

// The group that `group` was merged into; itself if it was not.
inline GroupId heir_group(GroupId group, const ClusterState& state) {
  for (const RangeInfo& range : state.ranges()) {
    if (std::ranges::count(range.absorbed(), group) != 0) return range.group();
  }
  return group;
}

// How many merges have ended a group so far.
inline int merged_groups(const ClusterState& state) {
  int count = 0;
  for (const RangeInfo& range : state.ranges()) count += range.absorbed_size();
  return count;
}

}  // namespace gabion::metadata
