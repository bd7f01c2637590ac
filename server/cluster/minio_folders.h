// The drive folders of `gabion server`, which scripts prepare as they would for MinIO. Blocks.
#pragma once

#include "server/config/config.h"

namespace gabion::serve {

// Such as .gitkeep. A folder with only these counts as empty.
bool is_placeholder_file(std::string_view name);

// Rejects URLs and MinIO's own drives before it changes anything. For a new node it then creates the missing drives, and sets
// Config::bucket_folders.
Result<void> prepare_minio_folders(Config& config);

}  // namespace gabion::serve
