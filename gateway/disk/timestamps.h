// Moments as clients of the disk API write them. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "common/clock.h"

namespace gabion::gateway::disk {

// RFC 3339, exact to the microsecond: "2026-03-01T14:30:00Z", "2026-03-01 15:30:00.25+01:00". Absent for anything else, such as a
// time without a zone.
std::optional<WallMicros> parse_timestamp(std::string_view text);

}  // namespace gabion::gateway::disk
