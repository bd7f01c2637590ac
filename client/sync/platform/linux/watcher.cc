#include "client/sync/platform/linux/watcher.h"

#include <fmt/format.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace gabion::sync {
namespace {

constexpr std::uint32_t kWatchedEvents = IN_CREATE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO | IN_MODIFY | IN_CLOSE_WRITE |
                                         IN_ATTRIB | IN_DELETE_SELF | IN_MOVE_SELF | IN_EXCL_UNLINK | IN_ONLYDIR;
// After an event the descriptor is not offered for this long, or a program that writes without pause would keep a core busy.
constexpr Duration kQuietTime = std::chrono::milliseconds(20);
constexpr Duration kPollingIntervalMin = std::chrono::seconds(10);
constexpr Duration kPollingTimePerFolder = std::chrono::milliseconds(5);
constexpr int kEventReadsMax = 256;

}  // namespace

void FolderWatcher::watch(const FileHandle& folder, Key key, bool is_root) {
  if (!inotify_) inotify_ = FileHandle(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
  // inotify takes only paths, and this one leads to the open folder wherever it is by now.
  const int watch = calls_.add_watch(inotify_.get(), fmt::format("/proc/self/fd/{}", folder.get()).c_str(), kWatchedEvents);
  if (watch < 0) {
    if (polled() == 0) next_round_ = clock_.now() + kPollingIntervalMin;
    polled_.insert(key);
    return;
  }
  keys_[watch] = key;
  polled_.erase(key);
  if (is_root) root_watch_ = watch;
}

void FolderWatcher::restart() {
  inotify_ = FileHandle();
  keys_.clear();
  root_watch_ = -1;
  polled_.clear();
  everything_ = has_news_ = true;
}

void FolderWatcher::handle(const inotify_event& event) {
  if ((event.mask & (IN_Q_OVERFLOW | IN_UNMOUNT)) != 0) everything_ = has_news_ = true;
  if ((event.mask & IN_UNMOUNT) != 0) unmounted_ = true;
  const auto watched = keys_.find(event.wd);
  if (watched == keys_.end()) return;
  if ((event.mask & IN_IGNORED) != 0) {
    keys_.erase(watched);
    return;
  }
  has_news_ = true;
  // The parent reports these. For the root and its private folder, waking the caller is enough: check_root() tells.
  if ((event.mask & (IN_DELETE_SELF | IN_MOVE_SELF)) != 0) return;
  if (event.wd == root_watch_ && event.len > 0 && event.name == kPrivateFolder) return;
  changed_.insert(watched->second);
}

void FolderWatcher::start_polling_round(TimePoint now) {
  has_news_ = true;
  changed_.insert(polled_.begin(), polled_.end());
  polled_last_round_ = polled_.size();
  next_round_ = now + std::max(kPollingIntervalMin, kPollingTimePerFolder * static_cast<std::int64_t>(polled_.size()));
  polled_.clear();
}

void FolderWatcher::collect() {
  const TimePoint now = clock_.now();
  if (polled() > 0 && now >= next_round_) start_polling_round(now);
  alignas(inotify_event) std::array<char, 32 * KiB> buffer;
  for (int reads = 0; inotify_ && reads < kEventReadsMax; ++reads) {
    const ssize_t count = ::read(inotify_.get(), buffer.data(), buffer.size());
    if (count <= 0) break;
    quiet_until_ = now + kQuietTime;
    for (std::size_t at = 0; at < static_cast<std::size_t>(count);) {
      const auto& event = *reinterpret_cast<const inotify_event*>(buffer.data() + at);
      handle(event);
      at += sizeof event + event.len;
    }
  }
}

LocalChanges FolderWatcher::take() {
  collect();
  LocalChanges changes{{changed_.begin(), changed_.end()}, std::exchange(everything_, false)};
  if (!changed_.empty()) changed_ = std::unordered_set<Key>();  // clear() would keep the buckets of the largest burst
  has_news_ = false;
  return changes;
}

FolderWait FolderWatcher::next_wait() {
  const TimePoint now = clock_.now();
  if (std::exchange(has_news_, false) || now < quiet_until_) return {-1, std::max(quiet_until_ - now, Duration::zero())};
  return {inotify_.get(), polled() > 0 ? std::max(next_round_ - now, Duration::zero()) : Duration::max()};
}

}  // namespace gabion::sync
