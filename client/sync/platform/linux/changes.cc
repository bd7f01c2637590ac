#include "client/sync/platform/linux/changes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <tuple>
#include <utility>

#include "client/sync/names.h"
#include "client/sync/platform/linux/listing.h"
#include "client/sync/platform/linux/staging.h"

namespace gabion::sync {
namespace {

// Those who may read an executable file may run it.
mode_t with_executable(mode_t mode, bool executable) {
  if (((mode & S_IXUSR) != 0) == executable) return mode;
  return executable ? mode | S_IXUSR | ((mode & 0444) >> 2) : mode & ~mode_t{0111};
}

// Sets nothing, successfully, on a file system without permissions.
Result<> set_mode(const FileHandle& file, mode_t mode) {
  if (::fchmod(file.get(), mode) == 0 || errno == EPERM || errno == EOPNOTSUPP || errno == ENOSYS) return {};
  return file_error(errno, "set the file's permissions");
}

Result<> set_mtime(const FileHandle& file, std::int64_t mtime_ns) {
  constexpr std::int64_t kBillion = 1'000'000'000;
  const std::int64_t rest = mtime_ns % kBillion;
  const timespec mtime{mtime_ns / kBillion - (rest < 0 ? 1 : 0), rest < 0 ? rest + kBillion : rest};
  const std::array<timespec, 2> times{timespec{0, UTIME_OMIT}, mtime};
  if (::futimens(file.get(), times.data()) != 0) return file_error(errno, "set the file's modification time");
  return {};
}

// Returns the permission bits that `file` should get. Those of the group mean something else without the group and the ACL.
mode_t inherit_access(const FileHandle& file, const FoundEntry& replaced) {
  constexpr const char* kAcl = "system.posix_acl_access";
  const mode_t mode = replaced.inode.mode & 0777;
  std::array<char, 4 * KiB> acl;
  const ssize_t size = ::fgetxattr(replaced.file.get(), kAcl, acl.data(), acl.size());
  if (size > 0) {
    ::fsetxattr(file.get(), kAcl, acl.data(), static_cast<std::size_t>(size), 0);
  } else {
    ::fremovexattr(file.get(), kAcl);
  }
  if (::fchown(file.get(), static_cast<uid_t>(-1), replaced.inode.group) == 0) return mode;
  return mode & (0707 | ((mode & 07) << 3));  // the user's own group gets no more than everybody had
}

}  // namespace

Result<FileHandle> FolderChanges::open_parent(const Seen& parent, const std::string& name) const {
  if (name.find('/') != std::string::npos || !is_user_path(join_path(parent.path, name))) {
    return Error(Errc::invalid, "A synced folder cannot hold this name.");
  }
  if (tree_.traits().drops_trailing_dots && name.ends_with('.')) return file_error(EINVAL, "create it");
  return open_seen_folder(tree_, parent, O_PATH);
}

bool FolderChanges::is_taken_by_other_spelling(const Slot& slot) const {
  const Result<Inode> before = tree_.stat(slot);
  const Result<FileHandle> folder = tree_.open_below(slot.folder, "", O_RDONLY | O_DIRECTORY);
  if (!before || !folder) return false;
  const Result<std::vector<std::string>> names = read_names(*folder);
  const Result<Inode> after = tree_.stat(slot);
  return names && after && after->stamp.identity == before->stamp.identity && !std::ranges::binary_search(*names, slot.name);
}

// Some file systems answer a name that they do not allow with ENOENT, as they do a folder that has just been deleted.
bool FolderChanges::is_impossible_name(const std::string& name) const {
  std::vector<std::string> changed;
  const Result<FileHandle> folder = tree_.make_folders(join_path(kPrivateFolder, "probe"), changed);
  if (!folder) return false;
  const bool is_impossible = ::mkdirat(folder->get(), name.c_str(), 0700) != 0 && errno == ENOENT;
  ::unlinkat(folder->get(), name.c_str(), AT_REMOVEDIR);
  return is_impossible;
}

Error FolderChanges::refusal(const Slot& slot, Error error) const {
  if (error.code != Errc::conflict) return error;
  if (!tree_.stat(slot) && is_impossible_name(slot.name)) return file_error(EINVAL, "create it");
  if (!is_taken_by_other_spelling(slot)) return error;
  return {Errc::invalid, "The file system treats this name as that of another file, which differs only in case or accents."};
}

// If a program has written the file since the rename, the stamp from before makes the next scan notice that.
Stamp FolderChanges::stamp_after_rename(const Slot& slot, const Stamp& before) const {
  const Result<Inode> after = tree_.stat(slot);
  return after && same_contents(after->stamp, before) && after->stamp.attributes == before.attributes ? after->stamp : before;
}

Result<Stamp> FolderChanges::make_folder(const Seen& parent, const std::string& name) {
  TRY(const FileHandle folder, open_parent(parent, name));
  const Slot slot{folder.get(), name};
  if (::mkdirat(folder.get(), name.c_str(), 0777) != 0) return refusal(slot, file_error(errno, "create the folder"));
  flusher_.changed(parent.path);
  TRY(const Inode inode, tree_.stat(slot));
  if (inode.kind != Kind::folder) return changed_meanwhile();
  return inode.stamp;
}

Result<FoundEntry> FolderChanges::prepare(const Staged& staged, Attributes attributes, const FoundEntry* replaced) const {
  if (!is_staging_name(staged.name)) return changed_meanwhile();
  FoundEntry download;
  download.name = staged.name;
  TRY(download.parent, tree_.open_folder(kStagingPath));
  TRY(download.file, tree_.open_below(download.parent.get(), staged.name, O_RDONLY));
  TRY(const Inode inode, tree_.stat(download.file));
  if (inode.kind != Kind::file || inode.stamp.identity != staged.identity) return changed_meanwhile();
  const mode_t mode =
      with_executable(replaced != nullptr ? inherit_access(download.file, *replaced) : inode.mode & 0777, attributes.executable);
  if (replaced != nullptr || mode != (inode.mode & 0777)) TRY_OK(set_mode(download.file, mode));
  TRY_OK(set_mtime(download.file, attributes.mtime_ns));
  TRY(download.inode, tree_.stat(download.file));
  return download;
}

Result<Stamp> FolderChanges::place(const Staged& staged, Attributes attributes, const Seen& parent, const std::string& name) {
  TRY(const FileHandle folder, open_parent(parent, name));
  TRY(const FoundEntry download, prepare(staged, attributes, nullptr));
  const Slot slot{folder.get(), name};
  if (Result<> placed = tree_.publish(download.slot(), slot); !placed) return refusal(slot, placed.error());
  flusher_.changed(parent.path);
  flusher_.changed(join_path(parent.path, name));
  return stamp_after_rename(slot, download.inode.stamp);
}

Result<> FolderChanges::swap_in(const FoundEntry& download, const FoundEntry& old, const TrashPlace& trash) const {
  // From the trash, so that one step both installs the download and puts the old file where it stays.
  TRY_OK(tree_.rename(download.slot(), trash.slot()));
  const Result<bool> exchanged = tree_.exchange(trash.slot(), old.slot());
  if (exchanged && *exchanged) return {};
  TRY_OK(tree_.rename(trash.slot(), download.slot()));
  if (!exchanged) return exchanged.error();

  // Renaming over the old file would destroy whatever an editor had just saved in its place. So the name is free for an instant.
  TRY_OK(tree_.rename(old.slot(), trash.slot()));
  Result<> placed = tree_.publish(download.slot(), old.slot());
  if (!placed) (void)tree_.publish(trash.slot(), old.slot());
  return placed;
}

Result<Stamp> FolderChanges::replace(const Staged& staged, Attributes attributes, const Seen& file) {
  TRY(const FoundEntry old, find_unchanged(tree_, file));
  if (old.inode.kind != Kind::file) return changed_meanwhile();
  TRY(const FoundEntry download, prepare(staged, attributes, &old));
  TRY(const TrashPlace trash, find_trash_place(tree_, file.path, clock_.wall(), flusher_));
  TRY(const auto ticket, late_writes_.announce(tree_, {file.path, trash.path, old.inode.stamp, download.inode.stamp}));
  const Result<> swapped = swap_in(download, old, trash);
  flusher_.changed(parent_path(file.path));
  late_writes_.review(tree_, ticket);
  if (!swapped) return swapped.error();
  flusher_.changed(file.path);
  return stamp_after_rename(old.slot(), download.inode.stamp);
}

Result<Stamp> FolderChanges::set_attributes(const Seen& file, Attributes attributes) {
  // The lease keeps writers out until the new stamp is taken. Setting the time would hide their change.
  TRY(const FoundEntry found, find_unchanged(tree_, file, Lease::keep));
  if (found.inode.kind != Kind::file) return changed_meanwhile();
  if (!found.file) return file_error(EACCES, "open the file");
  if (attributes.mtime_ns != found.inode.stamp.attributes.mtime_ns) TRY_OK(set_mtime(found.file, attributes.mtime_ns));
  if (attributes.executable != found.inode.stamp.attributes.executable) {
    TRY_OK(set_mode(found.file, with_executable(found.inode.mode & 07777, attributes.executable)));
  }
  flusher_.changed(file.path);
  TRY(const Inode after, tree_.stat(found.file));
  return after.stamp.size == found.inode.stamp.size ? after.stamp : found.inode.stamp;
}

// A file system that ignores case finds the entry itself under its new name, and refuses the rename or does nothing.
Result<> FolderChanges::respell(const FoundEntry& entry, const Slot& target) const {
  const Slot detour{target.folder, labelled_name(target.name, entry.inode.kind == Kind::folder, "renaming")};
  TRY_OK(tree_.rename(entry.slot(), detour));
  Result<> renamed = tree_.rename(detour, target);
  if (!renamed) (void)tree_.rename(detour, entry.slot());
  return renamed;
}

Result<Stamp> FolderChanges::move(const Seen& entry, const Seen& parent, const std::string& name) {
  TRY(const FileHandle folder, open_parent(parent, name));
  TRY(const FoundEntry found, find_unchanged(tree_, entry));
  const std::string path = join_path(parent.path, name);
  if (path.starts_with(entry.path + "/")) return Error(Errc::conflict, "A folder cannot be moved into itself.");
  const Slot slot{folder.get(), name};
  Result<> moved = tree_.rename(found.slot(), slot);
  if (!moved && parent.path == parent_path(entry.path)) {
    const Result<Inode> occupant = tree_.stat(slot);
    if (occupant && occupant->stamp == found.inode.stamp && is_taken_by_other_spelling(slot)) moved = respell(found, slot);
  }
  if (!moved) return refusal(slot, moved.error());
  if (found.inode.kind == Kind::folder) flusher_.paths_moved();
  flusher_.changed(parent_path(entry.path));
  flusher_.changed(parent.path);
  return stamp_after_rename(slot, found.inode.stamp);
}

Result<> FolderChanges::set_aside(const Seen& file) {
  TRY(const FoundEntry found, find_unchanged(tree_, file));
  TRY(const TrashPlace place, find_place_below(tree_, std::string(kLeftOutFolder), file.path, clock_.wall(), flusher_));
  flusher_.changed(parent_path(file.path));
  return tree_.rename(found.slot(), place.slot());
}

Result<> FolderChanges::remove(const Seen& entry) {
  TRY(const FoundEntry found, find_unchanged(tree_, entry));
  flusher_.changed(parent_path(entry.path));
  if (entry.kind == Kind::folder) {
    if (::unlinkat(found.parent.get(), found.name.c_str(), AT_REMOVEDIR) != 0) return file_error(errno, "delete the folder");
    return {};
  }
  TRY(const TrashPlace trash, find_trash_place(tree_, entry.path, clock_.wall(), flusher_));
  TRY(const auto ticket, late_writes_.announce(tree_, {entry.path, trash.path, found.inode.stamp, std::nullopt}));
  Result<> moved = tree_.rename(found.slot(), trash.slot());
  late_writes_.review(tree_, ticket);
  return moved;
}

// The file is checked again under a name that no program uses, as one may have saved it since the first check. That is
// the name of a conflict copy, so the user finds what a crash leaves.
Result<> FolderChanges::erase(const Seen& file) {
  TRY(const FoundEntry found, find_unchanged(tree_, file));
  const Slot aside{found.parent.get(), labelled_name(found.name, false, conflict_label(clock_.wall(), "unsynced"))};
  flusher_.changed(parent_path(file.path));
  TRY_OK(tree_.rename(found.slot(), aside));
  const bool has_writer = found.file && tree_.has_writer(found.file);
  const Result<Inode> now = tree_.stat(aside);
  const bool is_same = now && same_contents(now->stamp, found.inode.stamp);
  if (!has_writer && is_same && ::unlinkat(aside.folder, aside.name.c_str(), 0) == 0) return {};
  std::ignore = tree_.rename(aside, found.slot());  // if its name is taken, it stays as a conflict copy
  return changed_meanwhile();
}

}  // namespace gabion::sync
