// The keys of the records of group 0 that health.proto describes.
#pragma once

#include <string_view>

#include "maintenance/health/health.pb.h"
#include "metadata/record_follower.h"

namespace gabion::gateway::data {

inline constexpr std::string_view kCensusRecord = "health/census";
inline constexpr std::string_view kClockRecord = "health/clock";
inline constexpr std::string_view kRunRecords = "health/run/";
inline constexpr std::string_view kLostRecords = "health/lost/";
inline constexpr std::string_view kLostOverflowRecord = "health/lost-overflow";
inline constexpr std::string_view kScrubRecords = "health/scrub/";
inline constexpr std::string_view kScrubPositionRecords = "health/scrub-position/";
inline constexpr std::string_view kIndexAlarmRecord = "health/block-index";

}  // namespace gabion::gateway::data
