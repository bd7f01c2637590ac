// The local trash on Windows: .gabion/trash/DATE/PATH, with the date in UTC. Thread-safe.
#pragma once

#include <string>
#include <vector>
#include "client/sync/platform/windows/tree.h"

namespace gabion::sync {

// `entry` is open with DELETE access, and is at `path`.
Result<> move_to_trash(const FolderTree& tree, const OpenEntry& entry, std::string_view path, WallMicros now);
// The same into another folder of the private one.
Result<> move_below(const FolderTree& tree, std::string_view top, const OpenEntry& entry, std::string_view path, WallMicros now);

// Deletes some of what has been in the trash for more than 30 days. Returns whether there may be more.
bool purge_trash(const FolderTree& tree, WallMicros now);
// Deletes the oldest files until the trash has at most a tenth of the drive, and until `lacking` bytes are freed if that many can
// be.
void trim_trash(const FolderTree& tree, std::uint64_t lacking);
// See LocalFiles.
void erase_from_trash(const FolderTree& tree, const std::vector<std::string>& paths, WallMicros since);

}  // namespace gabion::sync
