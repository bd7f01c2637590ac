// Reads a folder that other programs may be changing. `folder` is open for reading.
#pragma once

#include <string>
#include <vector>

#include "client/sync/platform/linux/tree.h"

namespace gabion::sync {

// Sorted. On a local file system these are the names of one instant, so a file that is renamed meanwhile has one of its names.
Result<std::vector<std::string>> read_names(const FileHandle& folder);
// The same for a path of the tree.
Result<std::vector<std::string>> read_names(const FolderTree& tree, std::string_view path);

// Sorted by name. Errc::conflict if entries keep disappearing while they are read.
Result<std::vector<Entry>> read_entries(const FolderTree& tree, const FileHandle& folder);

}  // namespace gabion::sync
