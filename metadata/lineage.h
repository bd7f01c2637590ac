// Which metadata group another was split from. Pure.
#pragma once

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

}  // namespace gabion::metadata
