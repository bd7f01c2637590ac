// The part of the admin API that is about the cluster itself: which request is which operation on a ClusterControl. AdminApi
// finds the route, and the node that is to run it.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "server/admin/admin_api.h"
#include "server/admin/operation.h"

namespace gabion::serve {

struct ClusterCall {
  ClusterCall() = default;
  std::string argument;  // the part of the path that the route leaves open
  boost::json::object body;
};

struct ClusterRoute {
  AdminOperation operation;  // one without a response type is for other nodes alone
  task<Result<boost::json::object>> (*run)(ClusterControl&, Context, ClusterCall);
};

std::span<const ClusterRoute> cluster_routes();

}  // namespace gabion::serve
