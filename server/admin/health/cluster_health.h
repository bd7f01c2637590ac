// What is wrong with a cluster and what to do about it: stable codes, one line for people, and the command that helps. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/admin/cluster_view.h"

namespace gabion::serve {

// The worst first.
std::vector<Problem> problems(const ClusterView& view);
Health health(const std::vector<Problem>& problems);

}  // namespace gabion::serve
