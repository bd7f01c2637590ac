#include "client/sync/platform/linux/staging.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "client/sync/names.h"
#include "client/sync/platform/linux/listing.h"
#include "client/sync/platform/linux/trash.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr const char* kBootFile = "_boot";

void delete_download(int folder, const std::string& name) {
  ::unlinkat(folder, checkpoint_name(name).c_str(), 0);
  ::unlinkat(folder, name.c_str(), 0);
}

class DownloadWriter final : public StagedWriter {
 public:
  DownloadWriter(std::shared_ptr<const FolderTree> tree, FileHandle folder, FileHandle file, std::string name, std::uint64_t size,
                 Flusher& flusher)
      : tree_(std::move(tree)),
        folder_(std::move(folder)),
        file_(std::move(file)),
        name_(std::move(name)),
        size_(size),
        may_have_checkpoint_(size > 0),
        flusher_(flusher) {}

  std::uint64_t size() const override { return size_; }

  Result<> read(std::uint64_t offset, MutableBytes out) override { return read_exactly(file_.get(), offset, out); }

  Result<> append(ByteView bytes) override {
    TRY_OK(write_exactly(file_.get(), size_, bytes));
    size_ += bytes.size();
    return {};
  }

  Result<> clear() override {
    // Durably, or after a power cut the old checkpoint would vouch for bytes that are appended next.
    if (drop_checkpoint() && !sync_folder()) return file_error(errno, "save the download");
    if (::ftruncate(file_.get(), 0) != 0) return file_error(errno, "save the download");
    size_ = 0;
    return {};
  }

  Result<> checkpoint() override {
    if (tree_->calls().sync_file(file_.get()) != 0) return abandon(errno);
    may_have_checkpoint_ = true;
    TRY(const FileHandle note, write_small_file(folder_.get(), checkpoint_name(name_).c_str(), std::to_string(size_)));
    if (tree_->calls().sync_file(note.get()) != 0 || !sync_folder()) return file_error(errno, "save the download");
    return {};
  }

  Result<Staged> finish() override {
    TRY(const Inode inode, tree_->stat(file_));
    // A failed append may have left a part of its bytes.
    if (inode.stamp.size > size_ && ::ftruncate(file_.get(), static_cast<off_t>(size_)) != 0) return abandon(errno);
    drop_checkpoint();
    // Network file systems report failed writes when a descriptor is closed.
    if (::close(::fcntl(file_.get(), F_DUPFD_CLOEXEC, 0)) != 0) return abandon(errno);
    file_ = FileHandle();
    flusher_.wrote(join_path(kStagingPath, name_));
    return Staged{name_, inode.stamp.identity};
  }

 private:
  bool drop_checkpoint() {
    return std::exchange(may_have_checkpoint_, false) && ::unlinkat(folder_.get(), checkpoint_name(name_).c_str(), 0) == 0;
  }

  bool sync_folder() {
    const FileHandle readable(::openat(folder_.get(), ".", O_RDONLY | O_CLOEXEC));
    return readable && (tree_->calls().sync_file(readable.get()) == 0 || errno == EINVAL);
  }

  // After a failed sync the kernel may show bytes that the drive does not have.
  Error abandon(int error_number) {
    delete_download(folder_.get(), name_);
    file_ = FileHandle();
    return file_error(error_number, "save the download");
  }

  const std::shared_ptr<const FolderTree> tree_;
  FileHandle folder_;
  FileHandle file_;
  const std::string name_;
  std::uint64_t size_;
  bool may_have_checkpoint_;
  Flusher& flusher_;
};

Result<> cut_to_checkpoints(const FolderTree& tree, const FileHandle& folder) {
  TRY(const std::vector<std::string> names, read_names(tree, kStagingPath));
  for (const std::string& name : names) {
    if (!is_staging_name(name)) continue;
    const Result<std::string> note = read_small_file(folder.get(), checkpoint_name(name).c_str(), 32, "a checkpoint");
    const std::uint64_t durable = note ? parse_u64(*note).value_or(0) : 0;
    const Result<Inode> inode = tree.stat(folder.get(), name.c_str());
    const Result<FileHandle> file = tree.open_below(folder.get(), name, O_WRONLY);
    const bool usable = durable > 0 && inode && file && !inode->has_other_links && inode->stamp.size >= durable;
    if (!usable || ::ftruncate(file->get(), static_cast<off_t>(durable)) != 0) delete_download(folder.get(), name);
  }
  return {};
}

// Locked, so that a name has one writer.
Result<FileHandle> open_download(const FileHandle& folder, const std::string& name) {
  FileHandle file(::openat(folder.get(), name.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0666));
  if (!file) return file_error(errno, "save the download");
  if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) return file_error(errno, "save the download");
  return file;
}

}  // namespace

Result<FileHandle> Staging::open_folder(const FolderTree& tree) {
  std::vector<std::string> changed;
  TRY(FileHandle folder, tree.make_folders(kStagingPath, changed));
  const std::scoped_lock lock(mutex_);
  if (checked_boot_ && changed.empty()) return folder;
  const Result<std::string> boot = read_small_file(AT_FDCWD, "/proc/sys/kernel/random/boot_id", KiB, "the boot id");
  const Result<std::string> written_in = read_small_file(folder.get(), kBootFile, KiB, "the boot id");
  if (!boot || !written_in || *boot != *written_in) {
    TRY_OK(cut_to_checkpoints(tree, folder));
    TRY_OK(write_small_file(folder.get(), kBootFile, boot ? *boot : ""));
    // The folder's own name must be durable before any download in it is.
    TRY(const FileHandle home, tree.open(kPrivateFolder, O_RDONLY | O_DIRECTORY));
    if (tree.calls().sync_file(home.get()) != 0 && errno != EINVAL) return file_error(errno, "save the download");
  }
  checked_boot_ = true;
  return folder;
}

Result<std::unique_ptr<StagedWriter>> Staging::stage(FolderTree tree, const std::string& name, std::uint64_t size) {
  if (!is_staging_name(name)) return Error(Errc::invalid, "The download has an invalid name.");
  TRY(FileHandle folder, open_folder(tree));
  // Where files are placed by a hard link, a killed process leaves a second name of the user's file.
  const Result<Inode> left = tree.stat(folder.get(), name.c_str());
  if (left && (left->kind != Kind::file || left->has_other_links || (left->mode & S_IWUSR) == 0 || left->stamp.size > size)) {
    delete_download(folder.get(), name);
  }
  TRY(FileHandle file, open_download(folder, name));
  TRY(const Inode inode, tree.stat(file));
  const auto shared = std::make_shared<const FolderTree>(std::move(tree));
  auto writer = std::make_unique<DownloadWriter>(shared, std::move(folder), std::move(file), name, inode.stamp.size, flusher_);
  auto admitted = room_.admit(std::move(writer), size, [&](std::uint64_t lacking) { trim_trash(*shared, lacking); });
  if (!admitted && inode.stamp.size == 0) discard(*shared, {name, inode.stamp.identity});
  return admitted;
}

void Staging::discard(const FolderTree& tree, const Staged& staged) {
  const Result<FileHandle> folder = tree.open_folder(kStagingPath);
  if (!folder || !is_staging_name(staged.name)) return;
  const Result<Inode> inode = tree.stat(folder->get(), staged.name.c_str());
  if (inode && inode->stamp.identity != staged.identity) return;
  delete_download(folder->get(), staged.name);
  flusher_.forget(join_path(kStagingPath, staged.name));
}

void Staging::distrust(const FolderTree& tree) {
  if (const Result<FileHandle> folder = tree.open_folder(kStagingPath)) ::unlinkat(folder->get(), kBootFile, 0);
}

void Staging::purge(const FolderTree& tree, WallMicros now) {
  const Result<FileHandle> folder = tree.open(kStagingPath, O_RDONLY | O_DIRECTORY);
  if (!folder) return;
  const Result<std::vector<Entry>> entries = read_entries(tree, *folder);
  if (!entries) return;
  for (const Entry& entry : *entries) {
    const bool is_old = entry.stamp.ctime_ns < static_cast<std::int64_t>(now) * 1000 - kDownloadKeptNs;
    if (is_old && entry.name != kBootFile) delete_download(folder->get(), entry.name);
  }
}

}  // namespace gabion::sync
