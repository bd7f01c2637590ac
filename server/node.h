// A node: everything `gabion serve` runs, as one list of services (process/services.h) that Storage and Front fill.
#pragma once

#include <functional>

#include "gateway/console/bundle.h"
#include "server/config/config.h"

namespace gabion::serve {

// Runs until SIGTERM or SIGINT and returns the exit code (sysexits): 0 after an orderly stop, 78 for a configuration or
// drives that cannot be used, 69 when a port or drive is not available. `reload` is called at SIGHUP.
int run_node(const Config& config, std::function<Result<Loaded>()> reload, gateway::console::Bundle bundle);

}  // namespace gabion::serve
