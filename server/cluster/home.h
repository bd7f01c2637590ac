// What tells a node from a copy of it: its machine, and where its drives are. Blocks.
#pragma once

#include <map>
#include <string>

#include "maintenance/remotes/place.pb.h"

namespace gabion::serve {

// `drives` are paths by drive id. A `machine_id` that is not empty stands for the machine.
remotes::Home read_home(const std::string& machine_id, const std::map<std::string, std::string>& drives);

}  // namespace gabion::serve
