// The synced folder on Windows.
#include <algorithm>
#include "client/sync/platform/local_files.h"
#include "client/sync/platform/windows/changes.h"
#include "client/sync/platform/windows/reader.h"
#include "client/sync/platform/windows/staging.h"
#include "client/sync/platform/windows/trash.h"
#include "client/sync/platform/windows/watcher.h"

namespace gabion::sync {
namespace {

constexpr Duration kPurgeInterval = std::chrono::hours(1);

class WindowsFolder final : public LocalFiles {
 public:
  WindowsFolder(const FolderOptions& options, const Clock& clock)
      : clock_(clock),
        drive_(options.path.starts_with("//") ? "" : options.path.substr(0, 3)),
        room_(options.path),
        anchor_(options.path, options.id),
        watcher_(options.path, clock),
        next_purge_(clock.now()) {}

  bool has_executable_bit() const override { return false; }

  bool is_same_name(std::string_view a, std::string_view b) const override { return folded(wide(a)) == folded(wide(b)); }

  Result<Identity> check_root() override {
    TRY(const FolderAnchor::Found found, find_root());
    if (anchor_.accept(found)) lose_root();
    if (is_present_) return found.identity;
    TRY(const FolderChanges changes, begin_change());
    TRY_OK(changes.finish_replacements());
    is_present_ = true;
    return found.identity;
  }

  Result<std::vector<Entry>> list(const Seen& folder, Key key) override {
    TRY(const SharedTree tree, anchor_.open());
    watcher_.watch(folder.path, key);
    TRY(const OpenEntry opened, tree->open_seen(folder, {FILE_LIST_DIRECTORY}));
    TRY(std::vector<Entry> entries, tree->list(opened));
    const auto is_private = [](const Entry& entry) { return !is_users_on_windows(entry.name); };
    if (folder.path.empty() && std::erase_if(entries, is_private) == 0) return changed_meanwhile();
    return entries;
  }

  bool has_one_link(const Seen& file) override {
    const Result<SharedTree> tree = anchor_.open();
    const Result<OpenEntry> opened = tree ? (*tree)->open_seen(file, {}) : tree.error();
    return opened && opened->links == 1;
  }

  LocalChanges take_changes() override { return watcher_.take(); }

  Result<std::unique_ptr<FileReader>> open(const Seen& file) override { return open_seen_file(anchor_, file, clock_.wall()); }

  bool has_room_for(std::uint64_t bytes) const override { return room_.has_room_for(bytes); }

  Result<std::unique_ptr<StagedWriter>> stage(const std::string& name, std::uint64_t size) override {
    TRY(const SharedTree tree, anchor_.open());
    return stage_download(tree, room_, name, size);
  }

  void discard(const Staged& staged) override {
    const Result<SharedTree> tree = anchor_.open();
    if (!tree || !is_staging_name(staged.name)) return;
    const Result<OpenEntry> file = (*tree)->open_file(download_path(staged.name), {DELETE, FILE_SHARE_READ});
    if (file && file->stamp.identity == staged.identity && delete_entry(*file))
      forget_download(**tree, staged.name, file->stamp.size);
  }

  Result<Stamp> make_folder(const Seen& parent, const std::string& name) override {
    TRY(const FolderChanges changes, begin_change());
    TRY_OK(room_.check_room_for_folder());
    return changes.make_folder(parent, name);
  }

  Result<Stamp> place(const Staged& staged, Attributes attributes, const Seen& parent, const std::string& name) override {
    TRY(const FolderChanges changes, begin_change());
    return changes.place(staged, attributes, parent, name);
  }

  Result<Stamp> replace(const Staged& staged, Attributes attributes, const Seen& file) override {
    TRY(const FolderChanges changes, begin_change());
    return changes.replace(staged, attributes, file);
  }

  Result<Stamp> set_attributes(const Seen& file, Attributes attributes) override {
    TRY(const FolderChanges changes, begin_change());
    return changes.set_attributes(file, attributes);
  }

  Result<Stamp> move(const Seen& entry, const Seen& parent, const std::string& name) override {
    TRY(const FolderChanges changes, begin_change());
    return changes.move(entry, parent, name);
  }

  Result<> set_aside(const Seen& file) override {
    TRY(const FolderChanges changes, begin_change());
    return changes.set_aside(file);
  }

  Result<> remove(const Seen& entry) override {
    TRY(const FolderChanges changes, begin_change());
    return room_.is_nearly_full() ? changes.erase(entry) : changes.remove(entry);
  }

  // Only an administrator may flush a volume. But NTFS writes its journal in order, so one later change that is durable makes all
  // renames durable. FAT flushes the volume together with its root.
  Result<> flush() override {
    if (!std::exchange(has_unflushed_, false)) return {};
    TRY(const SharedTree tree, anchor_.open());
    const Result<OpenEntry> marker = tree->open_file(kMarkerPath, {GENERIC_WRITE});
    if (!marker) return Error(marker.error().code, ".gabion/folder-id: " + marker.error().message);
    TRY_OK(set_mtime(*marker, static_cast<std::int64_t>(clock_.wall()) * 1000));
    TRY_OK(flush_file(marker->handle));
    if (marker->stamp.identity != Identity() || drive_.empty()) return {};
    const FileHandle root = open_path(drive_, FILE_ADD_SUBDIRECTORY);
    return root ? flush_file(root) : Result<>();
  }

  FolderWait tend() override {
    if (is_present_ && clock_.now() >= next_purge_) purge();
    anchor_.release();
    FolderWait wait = watcher_.next_wait();
    if (is_present_) wait.limit = std::clamp(next_purge_ - clock_.now(), Duration::zero(), wait.limit);
    return wait;
  }

  void erase_from_trash(const std::vector<std::string>& paths, WallMicros since) override {
    const Result<SharedTree> tree = anchor_.open();
    if (!tree) return;
    sync::erase_from_trash(**tree, paths, since);
    purge_downloads(**tree, since + kDownloadKeptNs / 1000);
  }

  std::size_t polled_folders() const override { return watcher_.polled(); }

  Result<IgnoreFiles> read_ignore_files(const std::vector<std::string>& conflict_copies) override {
    TRY(const FolderAnchor::Found found, find_root());
    // One of the files may be between the two renames.
    if (!is_present_) TRY_OK(FolderChanges(found.tree, clock_.wall()).finish_replacements());
    IgnoreFiles files;
    TRY(files.shared, found.tree->read_text(kSharedIgnoreFile, kIgnoreFileBytesMax));
    TRY(files.local, found.tree->read_text(kLocalIgnoreFile, kIgnoreFileBytesMax));
    for (const std::string& name : conflict_copies) {
      TRY(files.conflicting.emplace_back(), found.tree->read_text(name, kIgnoreFileBytesMax));
    }
    return files;
  }

 private:
  Result<FolderAnchor::Found> find_root() {
    Result<FolderAnchor::Found> found = anchor_.find();
    if (!found && is_present_) lose_root();
    return found;
  }

  void lose_root() {
    is_present_ = false;
    anchor_.release();
    watcher_.stop();
    watcher_.report_everything();
  }

  Result<FolderChanges> begin_change() {
    TRY(SharedTree tree, anchor_.open());
    has_unflushed_ = true;
    return FolderChanges(std::move(tree), clock_.wall());
  }

  void purge() {
    if (const Result<SharedTree> tree = anchor_.open()) {
      if (purge_trash(**tree, believed_time(clock_))) return;
      trim_trash(**tree, 0);
      purge_downloads(**tree, clock_.wall());
    }
    next_purge_ = clock_.now() + kPurgeInterval;
  }

  const Clock& clock_;
  const std::string drive_;  // "C:/", or empty on a file server
  DownloadRoom room_;
  FolderAnchor anchor_;
  FolderWatcher watcher_;
  TimePoint next_purge_;
  bool is_present_ = false;  // since check_root()
  bool has_unflushed_ = false;
};

}  // namespace

std::unique_ptr<LocalFiles> make_local_files(FolderOptions options, const Clock& clock) {
  return std::make_unique<WindowsFolder>(options, clock);
}

}  // namespace gabion::sync
