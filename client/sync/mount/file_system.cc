#include "client/sync/mount/file_system.h"

#include <cerrno>

#include "client/sync/names.h"

namespace gabion::sync::mount {
namespace {

int errno_of(Errc code) {
  switch (code) {
    case Errc::would_block: return EAGAIN;
    case Errc::cancelled: return EINTR;
    case Errc::exhausted: return ENOSPC;
    case Errc::too_large: return EFBIG;
    case Errc::denied: return EACCES;
    default: return EIO;
  }
}

void apply_time(const timespec& time, std::int64_t now_ns, std::int64_t& into) {
  if (time.tv_nsec != UTIME_OMIT) into = time.tv_nsec == UTIME_NOW ? now_ns : nanoseconds_of(time);
}

}  // namespace

Errno::Errno(const Error& error) : number(errno_of(error.code)) {}

// A change of a superseded file would be lost.
Answer<Row> FileSystem::current(Inode inode) {
  std::optional<Row> row = catalog_.get(inode);
  TRY_OK(catalog_.state());
  if (!row || row->parent == kSuperseded) return Errno(ESTALE);
  return *std::move(row);
}

Answer<std::optional<Row>> FileSystem::occupant(const Name& name) {
  if (name.name.size() > kNameBytesMax) return Errno(ENAMETOOLONG);
  std::optional<Row> row = catalog_.child(name.parent, name.name);
  if (!row) TRY_OK(current(name.parent));
  return row;
}

Answer<Row> FileSystem::look_up(const Name& name) {
  const Volume::Lock lock = volume_.lock();
  TRY(std::optional<Row> row, occupant(name));
  if (!row) return Errno(ENOENT);
  return *std::move(row);
}

Answer<Row> FileSystem::describe(Inode inode) {
  const Volume::Lock lock = volume_.lock();
  if (std::optional<Row> row = catalog_.get(inode); row && volume_.is_open(inode)) return *std::move(row);
  return current(inode);
}

Answer<std::vector<FileSystem::Listed>> FileSystem::list(Inode folder) {
  const Volume::Lock lock = volume_.lock();
  TRY(const Row row, current(folder));
  std::vector<Listed> entries{{folder, S_IFDIR, "."}, {row.parent, S_IFDIR, ".."}};
  catalog_.for_children(folder, [&](Row child) { entries.push_back({child.inode, child.mode, std::move(child.name)}); });
  TRY_OK(catalog_.state());
  return entries;
}

// The first name of its path.
std::string FileSystem::top_name(const Name& name) {
  std::string top = name.name;
  for (auto above = catalog_.get(name.parent); above && above->inode != kRootInode; above = catalog_.get(above->parent)) {
    top = std::move(above->name);
  }
  return top;
}

Answer<> FileSystem::check_writable(const Name& name) {
  if (volume_.is_read_only() && top_name(name) != kPrivateFolder) return Errno(EROFS);
  return {};
}

// A file manager that cannot use a trash of its own deletes instead, and the disk's trash then has the file.
Answer<> FileSystem::check_new_name(const Name& name) {
  if (const std::string top = top_name(name); top == ".Trash" || top.starts_with(".Trash-")) return Errno(EPERM);
  return check_writable(name);
}

Answer<Row> FileSystem::create(const Name& name, std::uint32_t mode, Use use) {
  const Volume::Lock lock = volume_.lock();
  TRY(const std::optional<Row> taken, occupant(name));
  // The kernel has just found the name free. Without O_EXCL it must open the other file.
  if (taken) return Errno(S_ISDIR(mode) ? EEXIST : ESTALE);
  TRY_OK(check_new_name(name));
  TRY_OK(volume_.make_room_for_entry());
  Row row = volume_.new_row(mode);
  if (!row.is_folder()) {
    TRY_OK(volume_.adopt(row));
    TRY_OK(volume_.acquire(row, use));
  }
  volume_.link(row, name.parent, name.name);
  volume_.note_change(name.parent);
  TRY_OK(catalog_.commit());
  return row;
}

Answer<> FileSystem::check_removable(const Row& row, Kind kind) {
  if (row.is_folder() != (kind == Kind::folder)) return Errno(row.is_folder() ? EISDIR : ENOTDIR);
  if (row.is_folder() && catalog_.has_children(row.inode)) return Errno(ENOTEMPTY);
  return {};
}

Answer<> FileSystem::remove(const Name& name, Kind kind) {
  const Volume::Lock lock = volume_.lock();
  TRY(const std::optional<Row> row, occupant(name));
  if (!row) return Errno(ENOENT);
  TRY_OK(check_removable(*row, kind));
  if (row->has_source()) TRY_OK(check_writable(name));  // a reader may still delete what only this computer has
  volume_.unlink(*row, kUnlinked);
  TRY_OK(catalog_.commit());
  return {};
}

Answer<> FileSystem::rename(const Name& from, const Name& to, bool may_replace) {
  const Volume::Lock lock = volume_.lock();
  TRY(std::optional<Row> row, occupant(from));
  TRY(const std::optional<Row> replaced, occupant(to));
  if (!row) return Errno(ENOENT);
  if (replaced && !may_replace) return Errno(EEXIST);
  if (replaced && replaced->inode == row->inode) return {};
  TRY_OK(check_writable(from));
  TRY_OK(check_new_name(to));
  if (row->is_folder() && catalog_.is_within(to.parent, row->inode)) return Errno(EINVAL);
  if (replaced) {
    TRY_OK(check_removable(*replaced, row->is_folder() ? Kind::folder : Kind::file));
    if (row->backing == Backing::incomplete) return Errno(EIO);  // a failed save must not replace a whole file
    volume_.unlink(*replaced, kUnlinked);
  }
  volume_.link(*row, to.parent, to.name);
  if (replaced && replaced->is_pinned) volume_.set_pinned(*row, true);
  volume_.note_change(to.parent);
  TRY_OK(catalog_.commit());
  return {};
}

Answer<Row> FileSystem::change(Inode inode, const Change& change, const Waiter* waiter) {
  Volume::Lock lock = volume_.lock();
  TRY(Row row, current(inode));
  TRY_OK(check_writable({row.parent, row.name}));
  if (change.size) {
    if (row.is_folder()) return Errno(EISDIR);
    TRY_OK(volume_.acquire(row, Use::write));
    const Result<> resized = volume_.resize(lock, inode, *change.size, waiter);
    volume_.release(inode, Use::write);
    if (!resized) return resized.error();
    TRY(row, current(inode));
  }
  row.ctime_ns = volume_.now_ns();
  if (change.permissions) row.mode = (row.mode & S_IFMT) | (*change.permissions & ALLPERMS);
  apply_time(change.atime, row.ctime_ns, row.atime_ns);
  apply_time(change.mtime, row.ctime_ns, row.mtime_ns);
  catalog_.put(row);
  volume_.note_change(row.parent);
  TRY_OK(catalog_.commit());
  return row;
}

Answer<> FileSystem::open(Inode inode, Use use) {
  const Volume::Lock lock = volume_.lock();
  TRY(const Row row, current(inode));
  if (use == Use::write) TRY_OK(check_writable({row.parent, row.name}));
  TRY_OK(volume_.acquire(row, use));
  return {};
}

void FileSystem::flush(Inode inode) {
  const Volume::Lock lock = volume_.lock();
  volume_.end_rewrite(inode);
}

void FileSystem::close(Inode inode, Use use) {
  const Volume::Lock lock = volume_.lock();
  volume_.release(inode, use);
}

Answer<std::size_t> FileSystem::read(Inode inode, std::uint64_t offset, MutableBytes out, const Waiter* waiter) {
  Volume::Lock lock = volume_.lock();
  TRY(const std::size_t count, volume_.read(lock, inode, offset, out, waiter));
  return Answer<std::size_t>(std::in_place, count);
}

Answer<> FileSystem::write(Inode inode, std::uint64_t offset, ByteView bytes, const Waiter* waiter) {
  Volume::Lock lock = volume_.lock();
  TRY_OK(volume_.write(lock, inode, offset, bytes, waiter));
  return {};
}

Answer<> FileSystem::sync(Inode inode) {
  Volume::Lock lock = volume_.lock();
  if (volume_.is_open(inode)) TRY_OK(volume_.sync(lock, inode));
  volume_.end_rewrite(inode);
  TRY_OK(volume_.flush());
  return {};
}

}  // namespace gabion::sync::mount
