// FolderTree is the synced folder, open for the length of one call. Nothing that it opens lies behind a symbolic link, on another
// file system or outside the folder. FolderAnchor opens it, and is thread-safe.
#pragma once

#include <sys/types.h>

#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/sync/files.h"
#include "client/sync/platform/linux/descriptor.h"
#include "client/sync/platform/linux/system_calls.h"
#include "client/sync/platform/paths.h"

namespace gabion::sync {

struct Inode {
  Kind kind = Kind::file;
  Skip skip = Skip::none;
  Stamp stamp;
  mode_t mode = 0;
  gid_t group = 0;
  bool has_other_links = false;
};

// Whether no write lies between two stamps of a file, if a rename does: that changes the ctime.
bool same_contents(const Stamp& a, const Stamp& b);

struct FileSystemTraits {
  bool stable_inodes = true;
  bool honest_leases = true;         // network file systems refuse a lease although nobody writes
  bool complete_syncfs = true;       // that of FUSE and SMB does not reach the drive
  bool drops_trailing_dots = false;  // FAT creates "a" when asked for "a."
  bool operator==(const FileSystemTraits&) const = default;
};

// A name in an open folder.
struct Slot {
  int folder;
  std::string name;
};

class FolderTree {
 public:
  struct Origin {
    std::uint64_t device = 0;
    std::uint64_t mount = 0;
    Identity identity;
    FileSystemTraits traits;
    bool operator==(const Origin&) const = default;
  };

  // Fails unless the marker holds `id`.
  static Result<FolderTree> open_root(const std::string& path, const std::string& id, SystemCalls& calls);

  // Cheaper, as it reads no marker. Empty unless the path leads to that very folder.
  static std::optional<FolderTree> reopen_root(const std::string& path, const Origin& origin, SystemCalls& calls);

  const Origin& origin() const { return origin_; }
  const FileSystemTraits& traits() const { return origin_.traits; }
  SystemCalls& calls() const { return *calls_; }

  // Errc::conflict if nothing is there, or if a symbolic link or a mount is in the way.
  Result<FileHandle> open(std::string_view path, int flags) const { return open_below(root_.get(), path, flags); }
  Result<FileHandle> open_below(int folder, std::string_view path, int flags) const;
  // With O_PATH.
  Result<FileHandle> open_folder(std::string_view path) const;
  // Creates the missing folders of a path, and appends the paths of their parents to `changed`. Errc::conflict if a name on the
  // way is taken by something else.
  Result<FileHandle> make_folders(std::string_view path, std::vector<std::string>& changed) const;

  // Errc::conflict if it does not exist.
  Result<Inode> stat(int folder, const char* name) const;
  Result<Inode> stat(const Slot& slot) const { return stat(slot.folder, slot.name.c_str()); }
  Result<Inode> stat(const FileHandle& file) const { return stat(file.get(), ""); }

  // False if that cannot be told. Until `file` is closed or end_lease() is called, a program that opens it for writing waits.
  bool has_writer(const FileHandle& file) const;
  static void end_lease(const FileHandle& file);

  // Both fail with Errc::conflict if `to` is taken. Where the file system cannot refuse that itself, rename() looks first, and
  // publish() uses a hard link, which is safe only if no other program touches `from`.
  Result<> rename(const Slot& from, const Slot& to) const;
  Result<> publish(const Slot& from, const Slot& to) const;
  // Returns false if the file system cannot do it.
  Result<bool> exchange(const Slot& a, const Slot& b) const;

 private:
  FolderTree(FileHandle root, SystemCalls& calls) : root_(std::move(root)), calls_(&calls) {}
  Result<FileHandle> open_in_steps(int folder, std::string_view path, int flags) const;
  Result<bool> rename_with(unsigned flags, const Slot& from, const Slot& to) const;

  FileHandle root_;
  SystemCalls* calls_;
  Origin origin_;
};

class FolderAnchor {
 public:
  FolderAnchor(std::string path, std::string id, SystemCalls& calls)
      : path_(std::move(path)), id_(std::move(id)), calls_(calls) {}

  // Whatever folder has the marker now.
  Result<FolderTree> find() const;
  // Makes it the folder that open() accepts. Returns whether that was another one before.
  bool accept(const FolderTree& tree);
  // Errc::conflict if the folder is missing, or is not the accepted one.
  Result<FolderTree> open() const;

 private:
  const std::string path_;
  const std::string id_;
  SystemCalls& calls_;
  mutable std::mutex mutex_;
  std::optional<FolderTree::Origin> accepted_;
  mutable bool had_marker_ = false;  // at the last find()
};

}  // namespace gabion::sync
