// The part of the admin API that is about the cluster itself: which request is which operation on a ClusterControl. AdminApi
// finds the route, and the node that is to run it.
#pragma once

#include "server/admin/admin_api.h"
#include "server/admin/operation.h"

namespace gabion::serve {

// `control` must outlive them.
AdminRoutes cluster_routes(ClusterControl& control);

}  // namespace gabion::serve
