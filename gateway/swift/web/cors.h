// Cross-origin requests, as a container's Access-Control-* metadata allows them.
// Source: https://docs.openstack.org/swift/latest/cors.html
#pragma once

#include "gateway/swift/web/request.h"
#include "gateway/swift/web/subrequest.h"

namespace gabion::gateway::swift::front {

// Responds to OPTIONS, with or without an Origin.
task<void> serve_options(const Request& request);

// Adds the CORS headers to the response if the container allows `origin`.
void allow_origin(Reply& reply, const StoredSettings::Values& container, std::string_view origin);

}  // namespace gabion::gateway::swift::front
