// OpenFiles decides when a file that a program keeps open for writing may be read. A recent write suggests an unfinished save, so
// the file waits. If the writes go on, as to a log, one state of it is let through each minute. A database is never read while
// it is open, as its file alone is not consistent. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "client/sync/platform/linux/tree.h"
#include "common/clock.h"

namespace gabion::sync {

class OpenFiles {
 public:
  explicit OpenFiles(const Clock& clock) : clock_(clock) {}

  // Errc::conflict if `file`, which is open as `opened`, has to wait.
  Result<> admit(const FolderTree& tree, const Seen& file, const FileHandle& opened);
  // The same for a file that is known to have a writer.
  using Exists = std::function<bool(const std::string& path)>;
  Result<> admit_written(const Seen& file, const Exists& exists);

 private:
  struct Turn {
    TimePoint due;
    std::int64_t admitted_ctime_ns = 0;
  };
  bool has_turn(const Seen& file);

  const Clock& clock_;
  std::mutex mutex_;
  std::map<std::string, Turn> turns_;  // by path
};

Error being_written();

}  // namespace gabion::sync
