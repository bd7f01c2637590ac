// Checks a whole configuration for wrong values, and for settings that contradict each other.
#pragma once

#include "server/config/config.h"

namespace gabion::serve {

Result<void> check_config(const Config& config);

}  // namespace gabion::serve
