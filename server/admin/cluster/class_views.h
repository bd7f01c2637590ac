// The storage classes as operators see them. Pure.
#pragma once

#include <vector>

#include "gateway/usage/pages.pb.h"
#include "metadata/records.pb.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

// In the order of common/storage_classes.h. `available`: raw bytes on drives that take data.
std::vector<ClassView> class_views(const metadata::ClusterState& state, const gateway::usage::StockPage& stock,
                                   std::uint64_t available);

}  // namespace gabion::serve
