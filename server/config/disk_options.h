// Checks the settings of the section "disk". Pure.
#pragma once

#include "server/config/config.h"

namespace gabion::serve {

Result<void> check_disks(const Config& config);

}  // namespace gabion::serve
