// The group number that stands for every group in links (sharing.proto).
#pragma once

#include <limits>

#include "metadata/metadata.h"

namespace gabion::metadata {

inline constexpr GroupId kEveryGroup = std::numeric_limits<GroupId>::max();

}  // namespace gabion::metadata
