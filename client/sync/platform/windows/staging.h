// Downloads on Windows, which wait in .gabion/downloads. NAME_checkpoint tells how many bytes of a large one are durable, and
// only these are used again. Thread-safe.
#pragma once

#include <memory>
#include <string>
#include "client/sync/platform/download_room.h"
#include "client/sync/platform/windows/tree.h"

namespace gabion::sync {

std::string download_path(std::string_view name);

// Files::stage(). A finished download is durable.
Result<std::unique_ptr<StagedWriter>> stage_download(const SharedTree& tree, DownloadRoom& room, const std::string& name,
                                                     std::uint64_t size);
// After the download has been moved away or deleted.
void forget_download(const FolderTree& tree, std::string_view name, std::uint64_t size);
// Deletes the downloads that have not been touched for a week.
void purge_downloads(const FolderTree& tree, WallMicros now);

}  // namespace gabion::sync
