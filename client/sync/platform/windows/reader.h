// Reads a user's file without keeping it open. Whatever it shares, an open handle makes an exclusive save fail, as well as a
// rename over the file and a move of its folder. So each block is read through a handle of its own. Thread-safe.
#pragma once

#include <memory>
#include "client/sync/platform/windows/anchor.h"

namespace gabion::sync {

// Files::open(). `anchor` must outlive the result.
Result<std::unique_ptr<FileReader>> open_seen_file(FolderAnchor& anchor, const Seen& file, WallMicros now);

}  // namespace gabion::sync
