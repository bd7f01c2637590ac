// FormPost: uploads from an HTML form that is signed with a TempURL key. Files are streamed to the core one after the other.
// Source: https://docs.openstack.org/swift/latest/api/form_post_middleware.html
#pragma once

#include <string>

#include "gateway/swift/web/request.h"

namespace gabion::gateway::swift::front {

task<void> serve_form_post(const Request& request, std::string boundary);

}  // namespace gabion::gateway::swift::front
