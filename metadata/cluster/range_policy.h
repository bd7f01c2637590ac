// The limits above which ranges split by themselves, and whether they do. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "metadata/cluster/members.h"
#include "metadata/records.pb.h"

namespace gabion::metadata::cluster {

inline constexpr std::uint64_t kSplitBytes = std::uint64_t{8} << 30;
inline constexpr std::uint64_t kSplitWritesPerSecond = 5000;
inline constexpr std::uint64_t kSplitAfterSeconds = 300;

// As the operator set it, with the defaults filled in.
inline RangePolicy range_policy(const ClusterState& state) {
  RangePolicy policy = state.range_policy();
  if (policy.split_bytes() == 0) policy.set_split_bytes(kSplitBytes);
  if (policy.split_writes_per_second() == 0) policy.set_split_writes_per_second(kSplitWritesPerSecond);
  if (policy.split_after_seconds() == 0) policy.set_split_after_seconds(kSplitAfterSeconds);
  return policy;
}

inline std::size_t metadata_nodes(const ClusterState& state) {
  const auto holds = [](const NodeInfo& node) { return node.metadata() && !node.out(); };
  return static_cast<std::size_t>(std::ranges::count_if(state.nodes(), holds));
}

// The same, as it applies now: a split gains nothing with fewer than three nodes, and it is background work.
inline RangePolicy policy_in_force(const ClusterState& state) {
  RangePolicy policy = range_policy(state);
  if (metadata_nodes(state) < kVotersWanted || state.background().paused()) policy.set_automatic(false);
  return policy;
}

}  // namespace gabion::metadata::cluster
