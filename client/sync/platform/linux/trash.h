// The local trash: .gabion/trash/DATE/PATH, with the date in UTC. For the engine's thread, except for trim_trash().
#pragma once

#include <string>
#include <vector>

#include "client/sync/platform/linux/flusher.h"
#include "client/sync/platform/linux/tree.h"
#include "common/clock.h"

namespace gabion::sync {

struct TrashPlace {
  FileHandle folder;
  std::string path;  // from the root of the synced folder
  Slot slot() const { return {folder.get(), last_name(path)}; }
};

bool is_in_trash(std::string_view path);

// A free name in the trash for the entry at `path`, in folders that exist.
Result<TrashPlace> find_trash_place(const FolderTree& tree, std::string_view path, WallMicros now, Flusher& flusher);
// The same below another folder of the private one.
Result<TrashPlace> find_place_below(const FolderTree& tree, const std::string& top, std::string_view path, WallMicros now,
                                    Flusher& flusher);

// Deletes some of what has been in the trash for more than 30 days. Returns whether there may be more.
bool purge_trash(const FolderTree& tree, WallMicros now);
// Deletes the oldest files until the trash has at most a tenth of the drive, and until `lacking` bytes are freed if that many
// can be. A file that was written in the trash, or is open for writing, may exist nowhere else and stays.
void trim_trash(const FolderTree& tree, std::uint64_t lacking);
// With the same exceptions, deletes the files that have come into the trash since that time from these paths or from below them.
void erase_from_trash(const FolderTree& tree, const std::vector<std::string>& paths, WallMicros since);

}  // namespace gabion::sync
