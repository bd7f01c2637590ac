// LocalFiles is the synced folder as the daemon runs it; linux/ and windows/ implement it. The methods that it adds belong to the
// engine's thread. It must outlive the readers and writers that it returns.
#pragma once

#include <algorithm>
#include <memory>
#include <string>

#include "client/sync/files.h"
#include "client/sync/platform/handle.h"
#include "client/sync/platform/rule_filter.h"
#include "common/clock.h"

namespace gabion::sync {

struct FolderOptions {
  std::string path;    // absolute
  std::string id;      // what the marker must hold
  std::string device;  // for the names of conflict copies
};

// The arguments of the caller's Waker::wait().
struct FolderWait {
  NativeHandle descriptor = kNoHandle;
  Duration limit{};
};

class LocalFiles : public Files {
 public:
  // Does the work that is due: collects events, looks for late writes to replaced files, and purges old trash and downloads. Call
  // it before each wait, also during a pause, and do not wait longer than it says.
  virtual FolderWait tend() = 0;

  // Deletes the files that have come into the trash since that time from these paths or from below them, and the unfinished
  // downloads that have not been continued since then.
  virtual void erase_from_trash(const std::vector<std::string>& paths, WallMicros since) = 0;

  // How many folders are read at intervals because they cannot be watched.
  virtual std::size_t polled_folders() const = 0;

  // Fails if the folder is not there, or if one of the files exists but cannot be read. Cheap enough for every step.
  virtual Result<IgnoreFiles> read_ignore_files(const std::vector<std::string>& conflict_copies) = 0;

  // This computer's clock may be ahead, so the trash expires by the earlier of both. 0: the server has not answered.
  void set_server_time(WallMicros time) { server_time_ = time; }

 protected:
  WallMicros believed_time(const Clock& clock) const { return std::min(clock.wall(), server_time_); }

 private:
  WallMicros server_time_ = UINT64_MAX;
};

// Does not touch the folder, which need not be there yet. `clock` must outlive the result.
std::unique_ptr<LocalFiles> make_local_files(FolderOptions options, const Clock& clock);

}  // namespace gabion::sync
