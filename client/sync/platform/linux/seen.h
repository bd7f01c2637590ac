// Finds what the engine last saw, and checks that it is still so. Everything here fails with Errc::conflict if it is not.
#pragma once

#include <memory>

#include "client/sync/platform/linux/open_files.h"
#include "client/sync/platform/linux/tree.h"

namespace gabion::sync {

struct FoundEntry {
  FileHandle parent;
  std::string name;
  Inode inode;
  FileHandle file;  // open for reading if it is a regular file that the user may read
  Slot slot() const { return {parent.get(), name}; }
};

// `access` is O_PATH or O_RDONLY.
Result<FileHandle> open_seen_folder(const FolderTree& tree, const Seen& folder, int access);

enum class Lease {
  release,
  keep,  // programs that open the file for writing wait until FoundEntry::file is closed
};
// For a change: also fails while a program has the file open for writing.
Result<FoundEntry> find_unchanged(const FolderTree& tree, const Seen& entry, Lease lease = Lease::release);

// Files::open().
Result<std::unique_ptr<FileReader>> open_seen_file(FolderTree tree, const Seen& file, OpenFiles& open_files);

}  // namespace gabion::sync
