// FolderWatcher tells which folders have changed, through inotify. A folder that cannot be watched is reported at intervals
// instead. For the engine's thread.
#pragma once

#include <sys/inotify.h>

#include <algorithm>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "client/sync/files.h"
#include "client/sync/platform/linux/descriptor.h"
#include "client/sync/platform/linux/linux_files.h"

namespace gabion::sync {

class FolderWatcher {
 public:
  FolderWatcher(const Clock& clock, SystemCalls& calls) : clock_(clock), calls_(calls) {}

  void watch(const FileHandle& folder, Key key, bool is_root);
  // Drops all watches, and reports everything as changed.
  void restart();

  // Reads the kernel's events.
  void collect();
  LocalChanges take();
  FolderWait next_wait();

  // Whether the file system was unmounted since the last call.
  bool take_unmounted() { return std::exchange(unmounted_, false); }
  std::size_t polled() const { return std::max(polled_.size(), polled_last_round_); }

 private:
  void handle(const inotify_event& event);
  void start_polling_round(TimePoint now);

  const Clock& clock_;
  SystemCalls& calls_;
  FileHandle inotify_;
  std::unordered_map<int, Key> keys_;  // by watch
  int root_watch_ = -1;

  std::unordered_set<Key> changed_;
  bool everything_ = false;
  bool unmounted_ = false;
  bool has_news_ = false;  // since take() or next_wait()
  TimePoint quiet_until_;

  // A key leaves when it is reported, and returns when the engine lists the folder. So deleted folders drop out.
  std::unordered_set<Key> polled_;
  std::size_t polled_last_round_ = 0;
  TimePoint next_round_;
};

}  // namespace gabion::sync
