// Health problems of the network between running nodes. Pure.
#pragma once

#include <vector>

#include "server/admin/health/node_report.h"

namespace gabion::serve {

// NODE_UNREACHABLE for each node that is at fault, and one LINK_BROKEN for all links of which either end may be.
std::vector<Problem> link_problems(const std::vector<NodeView>& nodes, const std::vector<NodeReport>& reports);

}  // namespace gabion::serve
