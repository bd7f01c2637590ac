// FuseMount shows a Volume at a path, to this user alone, for as long as it exists. The volume must outlive it.
#pragma once

#include <atomic>

#include "client/sync/mount/fuse_operations.h"

namespace gabion::sync::mount {

// Removes the mount that a killed process has left at the path, if there is one.
Result<> clear_dead_mount(const std::string& path);

class FuseMount {
 public:
  static Result<std::unique_ptr<FuseMount>> start(Volume& volume, const std::string& path);
  // Waits for the requests that have begun.
  ~FuseMount();

  // False after the user has unmounted it. Thread-safe.
  bool is_mounted() const { return is_mounted_; }

 private:
  explicit FuseMount(Volume& volume);
  void serve();

  Volume& volume_;
  std::unique_ptr<FuseContext> context_;
  FileHandle stop_;
  fuse_session* session_ = nullptr;
  std::atomic<bool> is_mounted_ = false;
  std::thread thread_;
};

}  // namespace gabion::sync::mount
