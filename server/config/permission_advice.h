// The remedy for a path that the server's own process may not use. Thread-safe; looks up the process's user, which may block.
#pragma once

#include <string>

#include "common/result.h"

namespace gabion::serve {

// The error's message. A denied permission adds the process's user and how to give it access, and a read-only file system how
// to make it writable.
std::string with_permission_advice(const Error& error);
// The same for a command that reads the server's files.
std::string with_sudo_advice(const Error& error);

}  // namespace gabion::serve
