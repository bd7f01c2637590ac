// The marker, .gabion/folder-id, tells a synced folder from the empty mount point of its drive. `folder` is an absolute path.
#pragma once

#include <string>

#include "client/sync/platform/handle.h"
#include "common/result.h"

namespace gabion::sync {

// The folder must exist. Replaces an earlier marker, and is durable when it returns.
Result<> create_marker(const std::string& folder, const std::string& id);
// Errc::not_found if the folder or its marker is missing.
Result<std::string> read_marker(const std::string& folder);
// On Linux, the same for a folder that is open.
Result<std::string> read_marker(NativeHandle folder);

}  // namespace gabion::sync
