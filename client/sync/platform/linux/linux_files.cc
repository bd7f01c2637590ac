#include "client/sync/platform/linux/linux_files.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "client/sync/names.h"
#include "client/sync/platform/linux/changes.h"
#include "client/sync/platform/linux/listing.h"
#include "client/sync/platform/linux/staging.h"
#include "client/sync/platform/linux/watcher.h"

namespace gabion::sync {
namespace {

constexpr Duration kPurgeInterval = std::chrono::hours(1);
// No event tells that a missing folder is back.
constexpr Duration kMissingRetry = std::chrono::seconds(2);

Result<std::string> read_ignore_file(const FolderTree& tree, std::string_view path) {
  TRY(const FileHandle folder, tree.open_folder(parent_path(path)));
  Result<std::string> bytes = read_small_file(folder.get(), last_name(path).c_str(), kIgnoreFileBytesMax, path);
  if (!bytes && bytes.error().code == Errc::not_found) return std::string();
  return bytes;
}

class LinuxFolder final : public LocalFiles {
 public:
  LinuxFolder(FolderOptions options, const Clock& clock, SystemCalls& calls)
      : clock_(clock),
        room_(options.path),
        anchor_(std::move(options.path), std::move(options.id), calls),
        flusher_(anchor_),
        staging_(flusher_, room_),
        open_files_(clock),
        watcher_(clock, calls),
        late_writes_(std::move(options.device), clock, flusher_),
        next_purge_(clock.now()) {}

  Result<Identity> check_root() override {
    TRY(const FolderTree tree, find_root());
    collect_events();
    const bool is_another = anchor_.accept(tree);
    if (is_another) flusher_.unmounted();
    if (std::exchange(was_away_, false) || is_another) {
      watcher_.restart();
      has_recovered_ = false;
    }
    if (!std::exchange(has_recovered_, true)) late_writes_.recover(tree);
    return tree.origin().identity;
  }

  Result<std::vector<Entry>> list(const Seen& folder, Key key) override {
    TRY(const FolderTree tree, anchor_.open());
    TRY(const FileHandle opened, open_seen_folder(tree, folder, O_RDONLY));
    watcher_.watch(opened, key, folder.path.empty());
    TRY(std::vector<Entry> entries, read_entries(tree, opened));
    if (folder.path.empty() && std::erase_if(entries, [](const Entry& entry) { return entry.name == kPrivateFolder; }) == 0) {
      return changed_meanwhile();
    }
    return entries;
  }

  LocalChanges take_changes() override { return watcher_.take(); }

  Result<std::unique_ptr<FileReader>> open(const Seen& file) override {
    TRY(FolderTree tree, anchor_.open());
    return open_seen_file(std::move(tree), file, open_files_);
  }

  bool has_room_for(std::uint64_t bytes) const override { return room_.has_room_for(bytes); }

  Result<std::unique_ptr<StagedWriter>> stage(const std::string& name, std::uint64_t size) override {
    TRY(FolderTree tree, anchor_.open());
    return staging_.stage(std::move(tree), name, size);
  }

  void discard(const Staged& staged) override {
    if (const Result<FolderTree> tree = anchor_.open()) staging_.discard(*tree, staged);
  }

  Result<Stamp> make_folder(const Seen& parent, const std::string& name) override {
    TRY(FolderChanges changes, begin_change());
    TRY_OK(room_.check_room_for_folder());
    return changes.make_folder(parent, name);
  }

  Result<Stamp> place(const Staged& staged, Attributes attributes, const Seen& parent, const std::string& name) override {
    TRY(FolderChanges changes, begin_placing(staged));
    return changes.place(staged, attributes, parent, name);
  }

  Result<Stamp> replace(const Staged& staged, Attributes attributes, const Seen& file) override {
    TRY(FolderChanges changes, begin_placing(staged));
    return changes.replace(staged, attributes, file);
  }

  Result<Stamp> set_attributes(const Seen& file, Attributes attributes) override {
    TRY(FolderChanges changes, begin_change());
    return changes.set_attributes(file, attributes);
  }

  Result<Stamp> move(const Seen& entry, const Seen& parent, const std::string& name) override {
    TRY(FolderChanges changes, begin_change());
    return changes.move(entry, parent, name);
  }

  Result<> set_aside(const Seen& file) override {
    TRY(FolderChanges changes, begin_change());
    return changes.set_aside(file);
  }

  Result<> remove(const Seen& entry) override {
    TRY(FolderChanges changes, begin_change());
    return entry.kind != Kind::folder && room_.is_nearly_full() ? changes.erase(entry) : changes.remove(entry);
  }

  Result<> flush() override {
    collect_events();
    Result<> flushed = flusher_.flush();
    if (!flushed) {
      if (const Result<FolderTree> tree = anchor_.find()) Staging::distrust(*tree);
    }
    return flushed;
  }

  FolderWait tend() override {
    if (clock_.now() >= next_chore()) do_chores();
    collect_events();
    FolderWait wait = watcher_.next_wait();
    wait.limit = std::clamp(next_chore() - clock_.now(), Duration::zero(), wait.limit);
    if (is_missing_) wait.limit = std::min(wait.limit, kMissingRetry);
    return wait;
  }

  void erase_from_trash(const std::vector<std::string>& paths, WallMicros since) override {
    const Result<FolderTree> tree = find_root();
    if (!tree) return;
    sync::erase_from_trash(*tree, paths, since);
    Staging::purge(*tree, since + kDownloadKeptNs / 1000);
  }

  std::size_t polled_folders() const override { return watcher_.polled(); }

  Result<IgnoreFiles> read_ignore_files(const std::vector<std::string>& conflict_copies) override {
    TRY(const FolderTree tree, find_root());
    IgnoreFiles files;
    TRY(files.shared, read_ignore_file(tree, kSharedIgnoreFile));
    TRY(files.local, read_ignore_file(tree, kLocalIgnoreFile));
    for (const std::string& name : conflict_copies) {
      TRY(files.conflicting.emplace_back(), read_ignore_file(tree, name));
    }
    return files;
  }

 private:
  Result<FolderTree> find_root() {
    Result<FolderTree> tree = anchor_.find();
    is_missing_ = !tree;
    was_away_ = was_away_ || is_missing_;
    return tree;
  }

  void collect_events() {
    watcher_.collect();
    if (!watcher_.take_unmounted()) return;
    flusher_.unmounted();
    was_away_ = true;
  }

  Result<FolderChanges> begin_change() {
    TRY(FolderTree tree, anchor_.open());
    return FolderChanges(std::move(tree), clock_, flusher_, late_writes_);
  }

  // A download must be durable before it has a name in the folder, or a power cut would leave a damaged file there.
  Result<FolderChanges> begin_placing(const Staged& staged) {
    if (flusher_.is_unflushed(join_path(kStagingPath, staged.name))) TRY_OK(flush());
    return begin_change();
  }

  TimePoint next_chore() const {
    return std::max(no_chores_before_, std::min(next_purge_, late_writes_.next_due().value_or(next_purge_)));
  }

  void do_chores() {
    const Result<FolderTree> tree = find_root();
    if (!tree) {
      no_chores_before_ = clock_.now() + kMissingRetry;
      return;
    }
    // Before the purge, which must not take a file that belongs back in the folder.
    if (!std::exchange(has_recovered_, true)) late_writes_.recover(*tree);
    late_writes_.check_due(*tree);
    if (clock_.now() < next_purge_ || purge_trash(*tree, believed_time(clock_))) return;
    trim_trash(*tree, 0);
    Staging::purge(*tree, clock_.wall());
    next_purge_ = clock_.now() + kPurgeInterval;
  }

  const Clock& clock_;
  // These five synchronise themselves.
  DownloadRoom room_;
  FolderAnchor anchor_;
  Flusher flusher_;
  Staging staging_;
  OpenFiles open_files_;

  FolderWatcher watcher_;
  LateWrites late_writes_;
  TimePoint next_purge_;
  TimePoint no_chores_before_;
  bool is_missing_ = false;
  bool was_away_ = false;  // since check_root() last succeeded
  bool has_recovered_ = false;
};

}  // namespace

std::unique_ptr<LocalFiles> make_linux_files(FolderOptions options, const Clock& clock, SystemCalls& calls) {
  return std::make_unique<LinuxFolder>(std::move(options), clock, calls);
}

std::unique_ptr<LocalFiles> make_local_files(FolderOptions options, const Clock& clock) {
  return make_linux_files(std::move(options), clock);
}

}  // namespace gabion::sync
