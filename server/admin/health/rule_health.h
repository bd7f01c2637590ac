// Data or metadata that would not meet the rule even with every node up and every job done, and domains that lack the room for
// new data to meet it. Pure.
#pragma once

#include <vector>

#include "server/admin/cluster_view.h"

namespace gabion::serve {

void rule_problems(const ClusterView& view, std::vector<Problem>& out);

}  // namespace gabion::serve
