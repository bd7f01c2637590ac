// The storage classes as operators see them. Pure.
#pragma once

#include <vector>

#include "gateway/usage/pages.pb.h"
#include "metadata/records.pb.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

// In the order of common/storage_classes.h. `cluster` has the drives and the ring.
std::vector<ClassView> class_views(const metadata::ClusterState& state, const gateway::usage::StockPage& stock,
                                   const ClusterView& cluster);

}  // namespace gabion::serve
