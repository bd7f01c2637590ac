// What keeps a running job from its end, in words for the operator. Pure.
#pragma once

#include <string>
#include <vector>

#include "metadata/records.pb.h"
#include "server/admin/health/node_report.h"

namespace gabion::serve {

// Sets JobView::waiting_for to a text that follows "waits for". `view` is that of `state`, and has its groups.
void explain_waiting_jobs(const metadata::ClusterState& state, const std::vector<NodeReport>& reports, ClusterView& view);

// The names of the drives on which this job would take the room that uploads need. A rebalance that rebuilds nothing has none.
std::vector<std::string> drives_without_room(const ClusterView& view, const JobView& job);

}  // namespace gabion::serve
