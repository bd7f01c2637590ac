// The engine's state in words for the user.
#pragma once

#include <string>
#include <string_view>

#include "client/sync/engine/planner.h"

namespace gabion::sync {

std::string_view describe(Skip skip);

// What is going to happen to the item, or why nothing is.
std::string describe(const Tree& tree, const Item& item, const Op& op);

}  // namespace gabion::sync
