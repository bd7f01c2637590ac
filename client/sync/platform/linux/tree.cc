#include "client/sync/platform/linux/tree.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>

#include "client/sync/names.h"
#include "client/sync/platform/marker.h"
#include "common/crypto/crc.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// Without a birth time, a reused inode number would pass for a moved file. The file's handle has the inode's generation.
void use_handle_as_birth(int folder, const char* name, struct statx& out) {
  alignas(file_handle) std::array<char, sizeof(file_handle) + MAX_HANDLE_SZ> room{};
  auto* const handle = reinterpret_cast<file_handle*>(room.data());
  handle->handle_bytes = MAX_HANDLE_SZ;
  int mount = 0;
  if (::name_to_handle_at(folder, name, handle, &mount, *name == '\0' ? AT_EMPTY_PATH : 0) != 0) return;
  out.stx_mask |= STATX_BTIME;
  out.stx_btime = {};
  out.stx_btime.tv_sec = crc32c(0, as_bytes(std::string_view(room.data() + sizeof(file_handle), handle->handle_bytes)));
}

int stat_entry(int folder, const char* name, struct statx& out) {
  const int flags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | (*name == '\0' ? AT_EMPTY_PATH : 0);
  const int failed = ::statx(folder, name, flags, STATX_BASIC_STATS | STATX_BTIME | STATX_MNT_ID, &out);
  if (failed == 0 && (out.stx_mask & STATX_BTIME) == 0) use_handle_as_birth(folder, name, out);
  return failed;
}

// Saturates outside the years 1678 to 2262.
std::int64_t nanoseconds_of(const statx_timestamp& time) {
  std::int64_t result = 0;
  if (__builtin_mul_overflow(time.tv_sec, 1'000'000'000, &result) || __builtin_add_overflow(result, time.tv_nsec, &result)) {
    return time.tv_sec < 0 ? INT64_MIN : INT64_MAX;
  }
  return result;
}

Identity identity_in(const struct statx& status, const FileSystemTraits& traits) {
  if (!traits.stable_inodes) return {};
  return {status.stx_ino, (status.stx_mask & STATX_BTIME) != 0 ? nanoseconds_of(status.stx_btime) : 0};
}

std::uint64_t device_in(const struct statx& status) { return makedev(status.stx_dev_major, status.stx_dev_minor); }

FolderTree::Origin origin_in(const struct statx& status, const FileSystemTraits& traits) {
  return {device_in(status), status.stx_mnt_id, identity_in(status, traits), traits};
}

FileSystemTraits traits_of(std::uint32_t type) {
  switch (type) {
    case MSDOS_SUPER_MAGIC:
    case EXFAT_SUPER_MAGIC: return {.stable_inodes = false, .drops_trailing_dots = true};
    case FUSE_SUPER_MAGIC:
    case V9FS_MAGIC: return {.stable_inodes = false, .complete_syncfs = false};
    case CIFS_SUPER_MAGIC:
    case SMB2_SUPER_MAGIC: return {.stable_inodes = false, .honest_leases = false, .complete_syncfs = false};
    case NFS_SUPER_MAGIC: return {.honest_leases = false};
    default: return {};
  }
}

}  // namespace

bool same_contents(const Stamp& a, const Stamp& b) {
  return a.identity == b.identity && a.size == b.size && a.attributes.mtime_ns == b.attributes.mtime_ns;
}

Result<FolderTree> FolderTree::open_root(const std::string& path, const std::string& id, SystemCalls& calls) {
  FileHandle root(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!root && (errno == ENOENT || errno == ENOTDIR)) {
    return Error(Errc::not_found, "The folder is missing. It was moved or deleted, or its drive is not mounted.");
  }
  if (!root) return file_error(errno, "open the folder");
  TRY(const std::string marker, read_marker(root.get()));
  if (marker != id) return Error(Errc::not_found, "The folder's marker, .gabion/folder-id, is that of another synced folder.");
  struct statfs file_system{};
  struct statx status{};
  if (::fstatfs(root.get(), &file_system) != 0 || stat_entry(root.get(), "", status) != 0) {
    return file_error(errno, "open the folder");
  }
  FolderTree tree(std::move(root), calls);
  tree.origin_ = origin_in(status, traits_of(static_cast<std::uint32_t>(file_system.f_type)));
  return tree;
}

std::optional<FolderTree> FolderTree::reopen_root(const std::string& path, const Origin& origin, SystemCalls& calls) {
  if (!origin.traits.stable_inodes) return std::nullopt;
  FolderTree tree(FileHandle(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)), calls);
  struct statx status{};
  if (stat_entry(tree.root_.get(), "", status) != 0 || origin_in(status, origin.traits) != origin) return std::nullopt;
  tree.origin_ = origin;
  return tree;
}

Result<Inode> FolderTree::stat(int folder, const char* name) const {
  struct statx status{};
  if (stat_entry(folder, name, status) != 0) return file_error(errno, "read the folder");
  Inode inode;
  inode.mode = status.stx_mode;
  inode.group = status.stx_gid;
  inode.stamp.identity = identity_in(status, traits());
  // A Btrfs subvolume is another device on the same mount. In an overlay, so are ordinary files.
  if (status.stx_mnt_id != origin_.mount || (S_ISDIR(inode.mode) && device_in(status) != origin_.device)) {
    inode.kind = Kind::other;
    inode.skip = Skip::other_device;
    inode.stamp.identity = {};  // the number may be that of a file in the folder
  } else if (S_ISDIR(inode.mode)) {
    inode.kind = Kind::folder;
  } else if (S_ISREG(inode.mode)) {
    inode.has_other_links = status.stx_nlink > 1;
    inode.stamp.size = status.stx_size;
    inode.stamp.ctime_ns = nanoseconds_of(status.stx_ctime);
    inode.stamp.attributes = {nanoseconds_of(status.stx_mtime), (inode.mode & S_IXUSR) != 0};
  } else {
    inode.kind = Kind::other;
    inode.skip = S_ISLNK(inode.mode) ? Skip::symlink : Skip::special;
  }
  return inode;
}

Result<FileHandle> FolderTree::open_below(int folder, std::string_view path, int flags) const {
  if (path.empty()) path = ".";
  flags |= O_CLOEXEC | ((flags & O_PATH) != 0 ? 0 : O_NONBLOCK | O_NOCTTY);
  FileHandle file(calls_->open_beneath(folder, std::string(path).c_str(), flags));
  if (file) return file;
  // Before Linux 5.6, in some sandboxes, and for paths longer than PATH_MAX.
  if (errno == ENOSYS || errno == EPERM || errno == ENAMETOOLONG) return open_in_steps(folder, path, flags);
  if (errno == EXDEV || errno == ENXIO) return changed_meanwhile();
  return file_error(errno, (flags & O_DIRECTORY) != 0 ? "open the folder" : "open the file");
}

Result<FileHandle> FolderTree::open_in_steps(int folder, std::string_view path, int flags) const {
  const std::vector<std::string_view> names = split(path, '/');
  FileHandle current;
  for (const std::string_view& name : names) {
    if (name == "..") return changed_meanwhile();
    const int step = &name == &names.back() ? flags : O_PATH | O_DIRECTORY | O_CLOEXEC;
    FileHandle next(::openat(current ? current.get() : folder, std::string(name).c_str(), step | O_NOFOLLOW));
    if (!next && errno == ENXIO) return changed_meanwhile();
    if (!next) return file_error(errno, (step & O_DIRECTORY) != 0 ? "open the folder" : "open the file");
    TRY(const Inode inode, stat(next));
    if (inode.skip == Skip::other_device || inode.skip == Skip::symlink) return changed_meanwhile();
    current = std::move(next);
  }
  return current;
}

Result<FileHandle> FolderTree::open_folder(std::string_view path) const { return open(path, O_PATH | O_DIRECTORY); }

Result<FileHandle> FolderTree::make_folders(std::string_view path, std::vector<std::string>& changed) const {
  if (Result<FileHandle> existing = open_folder(path)) return existing;
  TRY(FileHandle current, open_folder(""));
  std::string reached;
  for (const std::string_view name : split(path, '/')) {
    // The private folder itself is made only with its marker.
    if (!reached.empty() && ::mkdirat(current.get(), std::string(name).c_str(), 0777) == 0) {
      changed.push_back(reached);
    } else if (!reached.empty() && errno != EEXIST) {
      return file_error(errno, "create a folder in .gabion");
    }
    TRY(current, open_below(current.get(), name, O_PATH | O_DIRECTORY));
    reached = join_path(reached, name);
  }
  return current;
}

bool FolderTree::has_writer(const FileHandle& file) const {
  return traits().honest_leases && calls_->take_read_lease(file.get()) != 0 && errno == EAGAIN;
}

void FolderTree::end_lease(const FileHandle& file) { ::fcntl(file.get(), F_SETLEASE, F_UNLCK); }

Result<bool> FolderTree::rename_with(unsigned flags, const Slot& from, const Slot& to) const {
  if (calls_->rename(from.folder, from.name.c_str(), to.folder, to.name.c_str(), flags) == 0) return true;
  if (flags != 0 && (errno == EINVAL || errno == ENOSYS || errno == EOPNOTSUPP)) return false;
  return file_error(errno, "move or replace it");
}

Result<> FolderTree::rename(const Slot& from, const Slot& to) const {
  TRY(const bool done, rename_with(RENAME_NOREPLACE, from, to));
  if (done) return {};
  struct statx status{};
  if (stat_entry(to.folder, to.name.c_str(), status) == 0) errno = EEXIST;
  if (errno != ENOENT) return file_error(errno, "move or replace it");
  TRY_OK(rename_with(0, from, to));
  return {};
}

Result<> FolderTree::publish(const Slot& from, const Slot& to) const {
  TRY(const bool done, rename_with(RENAME_NOREPLACE, from, to));
  if (done) return {};
  if (calls_->link(from.folder, from.name.c_str(), to.folder, to.name.c_str()) != 0) return rename(from, to);
  ::unlinkat(from.folder, from.name.c_str(), 0);
  return {};
}

Result<bool> FolderTree::exchange(const Slot& a, const Slot& b) const { return rename_with(RENAME_EXCHANGE, a, b); }

bool FolderAnchor::accept(const FolderTree& tree) {
  const std::scoped_lock lock(mutex_);
  const auto former = std::exchange(accepted_, tree.origin());
  return former && former != accepted_;
}

Result<FolderTree> FolderAnchor::find() const {
  Result<FolderTree> tree = FolderTree::open_root(path_, id_, calls_);
  const std::scoped_lock lock(mutex_);
  had_marker_ = tree.has_value();
  return tree;
}

Result<FolderTree> FolderAnchor::open() const {
  std::optional<FolderTree::Origin> known;
  {
    const std::scoped_lock lock(mutex_);
    if (had_marker_) known = accepted_;
  }
  if (auto same = known ? FolderTree::reopen_root(path_, *known, calls_) : std::nullopt) return *std::move(same);
  Result<FolderTree> tree = find();
  if (!tree) return Error(tree.error().code == Errc::not_found ? Errc::conflict : tree.error().code, tree.error().message);
  const std::scoped_lock lock(mutex_);
  if (accepted_ && accepted_ != tree->origin()) return Error(Errc::conflict, "The folder was replaced or mounted again.");
  return tree;
}

}  // namespace gabion::sync
