// The kernel's requests as calls of a FileSystem. One thread receives and answers them, and hands those that must wait for the
// server or for a sync to a pool.
#pragma once

#include "client/sync/mount/file_system.h"
#include "client/sync/mount/fuse_library.h"
#include "client/sync/mount/task_pool.h"

namespace gabion::sync::mount {

// The user data of a session.
struct FuseContext {
  static constexpr unsigned kWaitingMax = 256;

  FileSystem files;
  std::string directory;  // whose drive the mount reports as its own
  uid_t user;
  gid_t group;
  // Of open folders, by handle. For the receiving thread.
  std::unordered_map<std::uint64_t, std::vector<FileSystem::Listed>> listings = {};
  std::uint64_t last_handle = 0;
  TaskPool waiting{kWaitingMax};
};

fuse_lowlevel_ops fuse_operations();

}  // namespace gabion::sync::mount
