// Times as people give them on the command line.
#pragma once

#include <string>

#include "common/clock.h"
#include "common/result.h"

namespace gabion::admin {

// "2026-12-18T21:15:44.5+01:00", "2026-12-18 21:15" and "2026-12-18" in UTC, "2h" or "2 hours ago": as the admin API wants it.
// Empty stays empty.
Result<std::string> time_of(const std::string& text, WallMicros now);
// The same, where "2h" is in two hours. Empty is invalid.
Result<std::string> future_time_of(const std::string& text, WallMicros now);

}  // namespace gabion::admin
