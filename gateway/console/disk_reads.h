// Several listings of the disk API in one request, so that an overview of many disks needs no round trip for each. Every listing
// is relayed as a request of its own. References must outlive the task.
#pragma once

#include "gateway/console/json_fields.h"
#include "gateway/console/relay.h"

namespace gabion::gateway::console {

// `body` is {"targets": ["DISK/ROUTE?QUERY", ...]}; each follows `to.target`. Unless this fails, it has responded with
// {"results": [{"status", "body"}, ...]}. If the results are large, those of the last targets are left out.
task<Outcome<>> relay_disk_reads(http::Exchange& exchange, Relay to, const json::object& body);

}  // namespace gabion::gateway::console
