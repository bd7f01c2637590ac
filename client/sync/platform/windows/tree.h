// FolderTree is the open synced folder on Windows. Its paths and names are those of the disk: it alone applies windows_names.h.
// Nothing that it opens lies behind a link, a junction or a mount point. Thread-safe.
#pragma once

#include <winternl.h>
#include <memory>
#include <vector>
#include "client/sync/files.h"
#include "client/sync/platform/paths.h"
#include "client/sync/platform/windows/win32.h"

namespace gabion::sync {

inline constexpr std::string_view kMarkerPath = ".gabion/folder-id";

struct Opening {
  DWORD access = 0;  // besides reading the attributes
  DWORD sharing = kShareAll;
  ULONG disposition = FILE_OPEN;
  ULONG options = 0;
};

struct OpenEntry {
  FileHandle handle;
  Kind kind = Kind::file;  // Kind::other for a reparse point
  Stamp stamp;
  DWORD flags = 0;  // its file attributes
  DWORD links = 0;
};

// With backslashes. Errc::invalid if a name has no spelling on Windows.
Result<std::wstring> native_path(std::string_view path);
// As is_user_path(), for any case of the private folder's name.
bool is_users_on_windows(std::string_view path);
// Errc::conflict if the name is taken. This and delete_entry() need DELETE access.
Result<> rename_entry(const OpenEntry& entry, const OpenEntry& folder, std::string_view name);
Result<> delete_entry(const OpenEntry& entry);
// Without `flags`, the file attributes stay.
Result<> set_mtime(const OpenEntry& file, std::int64_t mtime_ns, DWORD flags = 0);

class FolderTree {
 public:
  FolderTree(FileHandle root, bool has_ids) : root_(std::move(root)), has_ids_(has_ids) {}

  // Errc::conflict if nothing is there, or if a reparse point is on the way. One at the end is itself opened.
  Result<OpenEntry> open(std::string_view path, Opening how = {}) const;
  // These also fail with Errc::conflict if it is something else.
  Result<OpenEntry> open_file(std::string_view path, Opening how) const;
  Result<OpenEntry> open_folder(std::string_view path, ULONG disposition = FILE_OPEN) const;
  Result<OpenEntry> open_seen(const Seen& seen, Opening how) const;
  // Creates the folders that are missing.
  Result<OpenEntry> make_folders(std::string_view path) const;

  // Reads the entry's kind and stamp again.
  Result<> refresh(OpenEntry& entry) const;
  Result<std::vector<Entry>> list(const OpenEntry& folder) const;
  // Empty if the folder cannot be read.
  std::vector<Entry> entries_of(std::string_view path) const;
  // Empty if it does not exist.
  Result<std::string> read_text(std::string_view path, std::size_t bytes_max) const;
  // Durable. The result has DELETE access.
  Result<OpenEntry> write_text(std::string_view path, std::string_view text) const;
  // A file or an empty folder, for good.
  bool erase(std::string_view path) const;

  struct Space {
    std::uint64_t total = UINT64_MAX;  // unless the drive tells
    std::uint64_t free = UINT64_MAX;
  };
  Space space() const;

 private:
  Result<OpenEntry> open_reporting(std::string_view path, Opening how, DWORD& error) const;

  const FileHandle root_;
  const bool has_ids_;
};

using SharedTree = std::shared_ptr<const FolderTree>;

}  // namespace gabion::sync
