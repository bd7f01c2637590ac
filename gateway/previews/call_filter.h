// The system calls that a sandboxed program may make, as a seccomp filter. It cannot connect, start a process, signal or inspect
// another one, or change a file other than by opening it for writing, which Landlock decides. Thread-safe.
#pragma once

#include <linux/filter.h>

#include <vector>

#include "common/result.h"

namespace gabion::gateway::previews {

// denied if this process cannot install filters.
Result<std::vector<sock_filter>> make_call_filter();

}  // namespace gabion::gateway::previews
