// FolderWatcher tells which folders have changed, through one recursive ReadDirectoryChangesW. While that fails, it reports
// everything at intervals. For the engine's thread.
#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "client/sync/platform/local_files.h"
#include "client/sync/platform/windows/ejection.h"

namespace gabion::sync {

class FolderWatcher {
 public:
  FolderWatcher(std::string root, const Clock& clock) : root_(std::move(root)), clock_(clock) {}
  ~FolderWatcher() { stop(); }

  // The first call after stop() opens the folder.
  void watch(std::string_view path, Key key);
  void stop();
  void report_everything() { everything_ = has_news_ = true; }

  LocalChanges take();
  FolderWait next_wait();
  std::size_t polled() const { return retry_at_ ? keys_.size() : 0; }

 private:
  void start();
  void close_folder();
  bool request_events();
  // Returns false if the watch has ended.
  bool read_events();
  void collect();
  void handle(const FILE_NOTIFY_INFORMATION& event);
  void report_subtree(const std::wstring& folder);

  const std::string root_;
  const Clock& clock_;
  // The paths are folded, and each of their names ends with a backslash.
  std::set<std::pair<std::wstring, Key>> keys_;
  std::set<Key> changed_;
  bool everything_ = false;
  bool has_news_ = false;  // since take() or next_wait()
  bool is_started_ = false;
  TimePoint quiet_until_;
  std::optional<TimePoint> retry_at_;  // while the folder cannot be watched

  const FileHandle completion_ = make_event();
  std::vector<char> buffer_;
  OVERLAPPED call_{};
  std::mutex mutex_;
  FileHandle folder_;  // has a request pending; under the mutex, as an ejection closes it
  std::optional<EjectionNotice> ejection_;
};

}  // namespace gabion::sync
