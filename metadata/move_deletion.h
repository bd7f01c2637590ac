// The deletion id of a move to another disk begins with these bytes, by which the change feed tells it from other deletions.
#pragma once

#include <string_view>

namespace gabion::metadata {

inline constexpr std::string_view kMoveDeletionPrefix = "diskmove";

}  // namespace gabion::metadata
