// The responses of Nextcloud's OCS API: an envelope in JSON or XML, as the request asks. References must outlive the tasks.
#pragma once

#include <boost/json.hpp>
#include <string>

#include "gateway/nextcloud/request.h"

namespace gabion::gateway::nextcloud {

namespace json = boost::json;

// Without an envelope.
task<Outcome<>> respond_json(Request& request, int status, json::value body);
task<Outcome<>> respond_ocs(Request& request, json::value data);
task<void> respond_ocs_error(Request& request, int status, std::string message);

}  // namespace gabion::gateway::nextcloud
