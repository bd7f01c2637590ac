// The limits, log settings and signals of the process that runs a node. For the main thread.
#pragma once

#include <functional>

#include "server/config/config.h"

namespace gabion::serve {

// invalid if the limit on open files stays too low for so many drives.
Result<void> raise_limits(std::size_t drives);
void apply_log_settings(const Config& config);

// Until the node serves, which may take as long as its cluster does not answer, it may end at any moment: what was acknowledged
// is durable. Process 1 has no default action for these signals.
void end_at_once_when_told();
// Waits for SIGTERM or SIGINT; a second one ends the process at once. SIGHUP reloads.
void wait_for_stop(const std::function<void()>& reload);

}  // namespace gabion::serve
