// The engine's state in words for the user.
#pragma once

#include <string>
#include <string_view>

#include "client/sync/engine/plan/planner.h"

namespace gabion::sync {

std::string_view describe(Skip skip);
std::string_view describe(Hold hold);

inline constexpr std::string_view kAwaitsCopy =
    "It was moved between synced folders. The server keeps it in its old place until it has it in the new one, or you delete it "
    "there.";

// What is going to happen to the item, or why nothing is.
std::string describe(const Tree& tree, const Item& item, const Op& op);

}  // namespace gabion::sync
