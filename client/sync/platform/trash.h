// The local trash: .gabion/trash/DATE/PATH, with the date in UTC. For the engine's thread.
#pragma once

#include <string>

#include "client/sync/platform/flusher.h"
#include "client/sync/platform/tree.h"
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

// Deletes some of what has been in the trash for more than 30 days. Returns whether there may be more.
bool purge_trash(const FolderTree& tree, WallMicros now);

}  // namespace gabion::sync
