// The planner of a folder that only adds. Each content of a local file is uploaded once, under a name that is free. What happens
// to either copy afterwards does not concern the other. It only reads the tree.
#pragma once

#include "client/sync/engine/plan/planner.h"

namespace gabion::sync {

Op plan_addition(const Tree& tree, const ItemPtr& item, WallMicros now);

}  // namespace gabion::sync
