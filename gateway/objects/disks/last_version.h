// Finds the file that a path of a disk names, or last named. References must outlive the task.
#pragma once

#include "gateway/objects/disks/rules.h"

namespace gabion::gateway::objects {

// Its newest version, also from the trash. Absent if there is none that the caller may read.
task<Outcome<std::optional<metadata::Version>>> last_version_at(const Backend& backend, const Call& call,
                                                                const std::string& path);

}  // namespace gabion::gateway::objects
