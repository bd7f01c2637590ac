#include "client/sync/platform/windows/watcher.h"

#include <algorithm>
#include "client/sync/platform/windows/tree.h"

namespace gabion::sync {
namespace {

// After an event the handle is not offered for this long, or a program that writes without pause would keep a core busy.
constexpr Duration kQuietTime = std::chrono::milliseconds(20);
constexpr Duration kPollingIntervalMin = std::chrono::seconds(30);
constexpr Duration kPollingTimePerFolder = std::chrono::milliseconds(5);
constexpr int kEventReadsMax = 16;

// Where the first name that looks like PROGRA~1 begins, or npos.
std::size_t find_short_name(std::wstring_view path) {
  for (std::size_t at = path.find(L'~'); at != std::wstring_view::npos; at = path.find(L'~', at + 1)) {
    const std::size_t start = path.rfind(L'\\', at) + 1;
    if (at > start && at - start <= 6 && at + 1 < path.size() && path[at + 1] >= L'1' && path[at + 1] <= L'9') return start;
  }
  return std::wstring_view::npos;
}

}  // namespace

void FolderWatcher::watch(std::string_view path, Key key) {
  if (!std::exchange(is_started_, true)) start();
  if (const Result<std::wstring> local = native_path(path)) keys_.emplace(path.empty() ? L"" : folded(*local) + L'\\', key);
}

void FolderWatcher::start() {
  buffer_.resize(root_.starts_with("//") ? 64 * KiB : 1 * MiB);  // a file server allows no more
  folder_ = open_path(root_, FILE_LIST_DIRECTORY, OPEN_EXISTING, kShareAll, FILE_FLAG_OVERLAPPED);
  if (folder_ && request_events()) ejection_.emplace(folder_, [this] { close_folder(); });
}

void FolderWatcher::stop() {
  ejection_.reset();
  close_folder();
  keys_.clear();
  retry_at_.reset();
  is_started_ = false;
}

void FolderWatcher::close_folder() {
  const std::lock_guard lock(mutex_);
  if (!folder_) return;
  CancelIoEx(folder_.get(), &call_);
  WaitForSingleObject(completion_.get(), INFINITE);
  folder_ = FileHandle();
}

bool FolderWatcher::request_events() {
  constexpr DWORD kEvents = FILE_NOTIFY_CHANGE_FILE_NAME | FILE_NOTIFY_CHANGE_DIR_NAME | FILE_NOTIFY_CHANGE_ATTRIBUTES |
                            FILE_NOTIFY_CHANGE_SIZE | FILE_NOTIFY_CHANGE_LAST_WRITE | FILE_NOTIFY_CHANGE_SECURITY;
  call_ = {};
  call_.hEvent = completion_.get();
  if (ReadDirectoryChangesW(folder_.get(), buffer_.data(), buffer_.size(), TRUE, kEvents, nullptr, &call_, nullptr)) return true;
  folder_ = FileHandle();
  return false;
}

// The engine lists these folders again, which brings them back under the paths that they have now.
void FolderWatcher::report_subtree(const std::wstring& folder) {
  for (auto each = keys_.lower_bound({folder, 0}); each != keys_.end() && each->first.starts_with(folder);) {
    changed_.insert(each->second);
    each = keys_.erase(each);
  }
}

void FolderWatcher::handle(const FILE_NOTIFY_INFORMATION& event) {
  const std::wstring path = folded({event.FileName, event.FileNameLength / sizeof(wchar_t)});
  if (path == L".GABION" || path.starts_with(L".GABION\\")) return;
  has_news_ = true;
  // The long name cannot be looked up once the entry is gone.
  if (const std::size_t start = find_short_name(path); start != std::wstring::npos) return report_subtree(path.substr(0, start));
  if (event.Action != FILE_ACTION_MODIFIED) report_subtree(path + L'\\');
  const std::wstring parent = path.substr(0, path.rfind(L'\\') + 1);
  for (auto each = keys_.lower_bound({parent, 0}); each != keys_.end() && each->first == parent; ++each)
    changed_.insert(each->second);
}

bool FolderWatcher::read_events() {
  const std::lock_guard lock(mutex_);
  for (int reads = 0; folder_ && reads < kEventReadsMax && WaitForSingleObject(completion_.get(), 0) == WAIT_OBJECT_0; ++reads) {
    DWORD size = 0;
    const bool has_events = GetOverlappedResult(folder_.get(), &call_, &size, FALSE);
    if (!has_events && GetLastError() != ERROR_NOTIFY_ENUM_DIR) {
      folder_ = FileHandle();
      break;
    }
    const bool has_overflowed = !has_events || size == 0;
    if (has_overflowed) report_everything();
    for (std::size_t at = 0, step = 1; !has_overflowed && step != 0; at += step) {
      const auto& event = *reinterpret_cast<const FILE_NOTIFY_INFORMATION*>(buffer_.data() + at);
      handle(event);
      step = event.NextEntryOffset;
    }
    quiet_until_ = clock_.now() + kQuietTime;
    request_events();
  }
  return static_cast<bool>(folder_);
}

void FolderWatcher::collect() {
  if (!is_started_ || read_events()) return;
  const Duration interval = std::max(kPollingIntervalMin, kPollingTimePerFolder * static_cast<std::int64_t>(keys_.size()));
  if (!retry_at_) retry_at_ = clock_.now() + interval;
  if (clock_.now() < *retry_at_) return;
  stop();
  report_everything();
}

LocalChanges FolderWatcher::take() {
  collect();
  LocalChanges changes{{changed_.begin(), changed_.end()}, std::exchange(everything_, false)};
  if (changes.everything) keys_.clear();
  changed_.clear();
  has_news_ = false;
  return changes;
}

FolderWait FolderWatcher::next_wait() {
  collect();
  const TimePoint now = clock_.now();
  if (std::exchange(has_news_, false) || now < quiet_until_) return {kNoHandle, std::max(quiet_until_ - now, Duration::zero())};
  if (retry_at_) return {kNoHandle, std::max(*retry_at_ - now, Duration::zero())};
  return {is_started_ ? completion_.get() : kNoHandle, Duration::max()};
}

}  // namespace gabion::sync
