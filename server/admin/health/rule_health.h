// PROTECTION_BELOW_RULE: data or metadata that would not meet the rule even with every node up and every job done. Pure.
#pragma once

#include <vector>

#include "server/admin/cluster_view.h"

namespace gabion::serve {

void rule_problems(const ClusterView& view, std::vector<Problem>& out);

}  // namespace gabion::serve
