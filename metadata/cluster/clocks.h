// The time that a cluster goes by: that of most of its nodes. One whose own clock is far from it is told how far, and goes by the
// cluster's instead. Small differences, as between any two clocks, stay. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace gabion::metadata::cluster {

// So far apart two clocks may be and still count as the same, microseconds. More than a heartbeat may be under way.
inline constexpr std::int64_t kUsualDrift = 5'000'000;

// What a node says of its clock, against whatever clock the times of all nodes were noted by, microseconds.
struct NodeTime {
  std::int64_t goes_by = 0;
  std::int64_t own_ahead = 0;  // of that, since it was told to correct it
};

// The time that more than half of `nodes` go by, of which these have told theirs; nullopt: there is none.
std::optional<std::int64_t> agreed_time(std::vector<std::int64_t> told, std::size_t nodes);
// How far the node's own clock is ahead of what it should go by; 0 where it may go by its own.
std::int64_t ahead_of(std::int64_t agreed, const NodeTime& node);

}  // namespace gabion::metadata::cluster
