// Staging keeps downloads in .gabion/downloads until they are moved into the folder. Thread-safe.
//
// NAME holds the bytes, and NAME_checkpoint how many of them are durable. _boot names the run of the kernel that wrote them:
// while it lasts, the page cache is as good as the drive.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "client/sync/platform/download_room.h"
#include "client/sync/platform/linux/flusher.h"
#include "client/sync/platform/linux/tree.h"
#include "common/clock.h"

namespace gabion::sync {

class Staging {
 public:
  // Both must outlive the writers too.
  Staging(Flusher& flusher, DownloadRoom& room) : flusher_(flusher), room_(room) {}

  Result<std::unique_ptr<StagedWriter>> stage(FolderTree tree, const std::string& name, std::uint64_t size);
  void discard(const FolderTree& tree, const Staged& staged);

  // Makes the next process keep only what was durable, as after a restart of the computer.
  static void distrust(const FolderTree& tree);
  // Deletes the downloads that have not been touched for a week.
  static void purge(const FolderTree& tree, WallMicros now);

 private:
  Result<FileHandle> open_folder(const FolderTree& tree);

  Flusher& flusher_;
  DownloadRoom& room_;
  std::mutex mutex_;
  bool checked_boot_ = false;
};

}  // namespace gabion::sync
