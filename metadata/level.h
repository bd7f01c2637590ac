// The feature level: one integer that says which commands and formats a cluster may use. Each group raises it through its log,
// so that all replicas switch at the same command. ClusterState.level follows once every group has it, and gateways offer a
// feature only from then on. A node serves at two levels, and migrates older metadata first. See docs/develop/releases.md.
#pragma once

#include <cstdint>

namespace gabion::metadata {

using Level = std::uint32_t;

inline constexpr Level kOldestServedLevel = 5;  // that of the previous release, 0.6.0
inline constexpr Level kNewestLevel = kOldestServedLevel + 1;

}  // namespace gabion::metadata
