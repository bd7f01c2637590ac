// Whether nodes can be stopped together: every metadata group keeps a quorum of voters that are caught up, and all stored data
// stays readable, also for both ends of a broken link. What is not known counts against stopping. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/admin/cluster_view.h"

namespace gabion::serve {

struct StopObstacle {
  std::string code;  // QUORUM_LOST, GROUP_UNKNOWN, DATA_UNREADABLE or DATA_UNKNOWN
  std::string message;
};

// Empty: it is safe. Take the view from ClusterControl::confirmed_view(), so that a node that has just stopped is not counted on.
std::vector<StopObstacle> stop_obstacles(const ClusterView& view, const std::vector<NodeId>& stopping);

}  // namespace gabion::serve
