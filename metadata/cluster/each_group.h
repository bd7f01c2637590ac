// Does the same in many groups of the metadata, several at a time.
#pragma once

#include <functional>
#include <vector>

#include "metadata/metadata.h"

namespace gabion::metadata::cluster {

using GroupStep = std::function<task<Result<void>>(GroupId)>;

// The steps run on the caller's executor. Success means that no group was left out; after an error no further step begins.
task<Result<void>> for_each_group(std::vector<GroupId> groups, GroupStep step);

}  // namespace gabion::metadata::cluster
