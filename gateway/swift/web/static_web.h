// Static web: serves a container as a web site, with index pages, listings and error pages as its Web-* metadata says. The caller
// sees only what the core lets it read.
// Source: https://docs.openstack.org/swift/latest/api/static-website.html
#pragma once

#include "gateway/swift/web/request.h"
#include "gateway/swift/web/signature.h"

namespace gabion::gateway::swift::front {

// For GET and HEAD of a container or object. `url` is the verified TempURL for a prefix, or nullptr.
task<void> serve_static_web(const Request& request, const TempUrl* url);

}  // namespace gabion::gateway::swift::front
