// Devices as one more level of domains, below the nodes. Every height is then one more, and Tolerance::nodes counts devices.
// The drives must leave room for that level. Pure; internal to ring/.
#pragma once

#include <vector>

#include "ring/goals.h"

namespace gabion::ring {

std::vector<Drive> with_device_level(std::vector<Drive> drives, const Devices& devices);
// Those of the width of `plain`, which was built without the level. None if it survives enough devices as it is.
Goals device_goals(const Ring& plain, const Goals& goals);
// Whether a code of these goals survives more devices on `spread` than on `plain`, and none survives less of anything.
bool gains_devices(const Ring& spread, const Ring& plain, const Goals& goals);

}  // namespace gabion::ring
