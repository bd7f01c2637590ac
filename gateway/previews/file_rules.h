// The files that a sandboxed program may open, as a Landlock ruleset. Thread-safe; the calls block.
// Source: https://docs.kernel.org/userspace-api/landlock.html
#pragma once

#include <string>
#include <vector>

#include "gateway/previews/descriptor.h"

namespace gabion::gateway::previews {

// The version of the kernel's interface; denied if this process cannot use Landlock.
Result<long> landlock_version();

// Whether the path is in one of the system's folders of libraries and fonts, which every sandboxed program may read.
bool is_readable_in_sandbox(const std::string& path);

// Allows those folders, `program` and `readable` for reading, and `scratch` for writing unless it is empty.
Result<Descriptor> make_file_rules(const std::string& program, const std::vector<std::string>& readable,
                                   const std::string& scratch);

}  // namespace gabion::gateway::previews
