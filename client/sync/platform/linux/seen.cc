#include "client/sync/platform/linux/seen.h"

#include <fcntl.h>

#include <chrono>
#include <ctime>
#include <thread>
#include <utility>

namespace gabion::sync {
namespace {

constexpr std::int64_t kNanosInSecond = 1'000'000'000;
constexpr std::int64_t kTickNsMax = 20'000'000;

Error outside_the_folder() { return {Errc::invalid, "The path does not lie in the synced folder."}; }

bool is_as_seen(const Inode& inode, const Seen& seen) {
  if (inode.skip == Skip::other_device) return false;
  if (seen.kind == Kind::file) return inode.kind == Kind::file && inode.stamp == seen.stamp;
  // The engine also gives Kind::other to files and folders that it ignores.
  return (seen.kind == Kind::other || inode.kind == Kind::folder) && inode.stamp.identity == seen.stamp.identity;
}

// The clock that the kernel takes file times from.
std::int64_t file_clock_ns() {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME_COARSE, &now);
  return now.tv_sec * kNanosInSecond + now.tv_nsec;
}

// Two writes within one tick of that clock leave the same stamp, so a file is read only after the tick of its last change.
Result<> outwait_tick(const Stamp& stamp) {
  // FAT counts in two seconds, exFAT in hundredths, and some older file systems in seconds.
  const bool is_coarse = stamp.ctime_ns % (kNanosInSecond / 100) == 0;
  const auto changed_within = [&](std::int64_t ns) {
    const std::int64_t now = file_clock_ns();
    return stamp.ctime_ns >= now - ns && stamp.ctime_ns <= now + kTickNsMax;
  };
  if (is_coarse && changed_within(2 * kNanosInSecond)) return being_written();
  while (changed_within(0)) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  return {};
}

class SeenFileReader final : public FileReader {
 public:
  SeenFileReader(FolderTree tree, FileHandle file, const Stamp& stamp)
      : tree_(std::move(tree)), file_(std::move(file)), stamp_(stamp) {}

  Result<> read(std::uint64_t offset, MutableBytes out) override { return read_exactly(file_.get(), offset, out); }

  Result<> check_unchanged() override {
    TRY(const Inode inode, tree_.stat(file_));
    if (inode.kind != Kind::file || inode.stamp != stamp_) return changed_meanwhile();
    return {};
  }

 private:
  const FolderTree tree_;
  const FileHandle file_;
  const Stamp stamp_;
};

}  // namespace

Result<FileHandle> open_seen_folder(const FolderTree& tree, const Seen& folder, int access) {
  if (folder.path.empty()) return tree.open("", access | O_DIRECTORY);
  if (!is_user_path(folder.path)) return outside_the_folder();
  TRY(FileHandle opened, tree.open(folder.path, access | O_DIRECTORY));
  TRY(const Inode inode, tree.stat(opened));
  if (!is_as_seen(inode, folder)) return changed_meanwhile();
  return opened;
}

Result<FoundEntry> find_unchanged(const FolderTree& tree, const Seen& entry, Lease lease) {
  if (!is_user_path(entry.path)) return outside_the_folder();
  FoundEntry found;
  TRY(found.parent, tree.open_folder(parent_path(entry.path)));
  found.name = last_name(entry.path);
  TRY(found.inode, tree.stat(found.slot()));
  if (!is_as_seen(found.inode, entry)) return changed_meanwhile();
  if (found.inode.kind != Kind::file) return found;

  Result<FileHandle> file = tree.open_below(found.parent.get(), found.name, O_RDONLY);
  if (!file && file.error().code == Errc::denied) return found;
  TRY(found.file, std::move(file));
  if (tree.has_writer(found.file)) return being_written();
  // Again, as a writer may have come and gone since.
  TRY(found.inode, tree.stat(found.file));
  if (!is_as_seen(found.inode, entry)) return changed_meanwhile();
  if (lease == Lease::release) FolderTree::end_lease(found.file);
  return found;
}

Result<std::unique_ptr<FileReader>> open_seen_file(FolderTree tree, const Seen& file, OpenFiles& open_files) {
  if (!is_user_path(file.path)) return outside_the_folder();
  TRY_OK(outwait_tick(file.stamp));
  TRY(FileHandle opened, tree.open(file.path, O_RDONLY));
  TRY_OK(open_files.admit(tree, file, opened));
  std::unique_ptr<FileReader> reader = std::make_unique<SeenFileReader>(std::move(tree), std::move(opened), file.stamp);
  TRY_OK(reader->check_unchanged());
  return reader;
}

}  // namespace gabion::sync
