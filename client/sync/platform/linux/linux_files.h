// The synced folder on Linux. It holds no descriptor of the folder between calls, so that its drive can be unmounted.
#pragma once

#include <memory>

#include "client/sync/platform/linux/system_calls.h"
#include "client/sync/platform/local_files.h"

namespace gabion::sync {

// Does not touch the folder, which need not be there yet. `clock` and `calls` must outlive the result.
std::unique_ptr<LocalFiles> make_linux_files(FolderOptions options, const Clock& clock, SystemCalls& calls = real_system_calls());

}  // namespace gabion::sync
