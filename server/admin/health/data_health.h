// The health problems of the stored data, and the findings of a scrub in words. Pure.
#pragma once

#include "server/admin/health/cluster_health.h"

namespace gabion::serve {

void data_problems(const ClusterView& view, std::vector<Problem>& out);

// Without a drive that has failed in a running node, unavailable objects only wait for something that is off.
bool are_objects_only_offline(const ClusterView& view);
// What made a scrub fail; empty: nothing.
std::string findings_text(const ScrubView& findings);

}  // namespace gabion::serve
