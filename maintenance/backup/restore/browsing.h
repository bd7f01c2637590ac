// Lists one folder of a bucket or disk as a backup has it at some time, without what has been destroyed since. Read-only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "maintenance/backup/restore/planning.h"

namespace gabion::backup::restore {

struct ListedEntry {
  std::string key;  // that of a folder ends with '/', and it has no size or time
  std::uint64_t bytes = 0;
  WallMicros modified_us = 0;
};

struct FolderPage {
  FolderPage() = default;
  std::vector<ListedEntry> entries;  // by key
  bool is_disk = false;
  bool has_more = false;
  bool is_damaged = false;  // a part of the list cannot be read
};

// The entries directly below the wish's prefix. `after` is empty, or the last key of the previous page.
// `services` outlives the task.
task<Result<FolderPage>> list_folder(const Services& services, Context ctx, Wish wish, std::string after);

}  // namespace gabion::backup::restore
