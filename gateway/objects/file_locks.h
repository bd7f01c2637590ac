// The locks that WebDAV clients hold on the files and folders of a disk. They bind every protocol. See docs/design/disks.md.
// Thread-safe. References must outlive the tasks.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/objects/call.h"

namespace gabion::gateway::objects {

struct FileLock {
  FileLock() = default;

  std::string path;   // as the caller sees it. That of a folder ends with a slash, and the root's is empty
  bool deep = false;  // it covers everything below the folder
  std::string token;
  std::string creator, holder;  // the user's id and name; empty if the caller must not know them
  WallMicros expires = 0;
};

struct LockList {
  LockList() = default;

  std::vector<FileLock> locks;
  std::uint64_t generation = 0;  // grows with every change of the disk's locks
};

// Both are about Call::bucket, and authorize nothing.
class FileLocks {
 public:
  virtual ~FileLocks() = default;
  // InternalError if the stored locks are lost or damaged.
  virtual task<Outcome<LockList>> list(const Call& call) = 0;
  virtual task<Outcome<>> release(const Call& call, std::string token) = 0;
};

// kFileLocked if a lock covers the path and the call holds none that does.
Outcome<> check_unlocked(const Call& call, std::span<const FileLock> locks, std::string_view path);
// The same for a deletion or a move away, which a lock of the path's folder forbids even if it is not deep.
Outcome<> check_removable(const Call& call, std::span<const FileLock> locks, std::string_view path);

}  // namespace gabion::gateway::objects
