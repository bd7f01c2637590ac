// Health problems of the metadata's voters and of full drives, and notices about the hardware. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/admin/health/cluster_health.h"

namespace gabion::serve {

void add_voter_and_space_problems(const ClusterView& view, std::vector<Problem>& problems);

// Drives in memory, or in a container's own file system.
struct TemporaryDrives {
  std::string message;
  std::vector<std::string> drives;
};
std::vector<TemporaryDrives> temporary_drives(const ClusterView& view);

}  // namespace gabion::serve
