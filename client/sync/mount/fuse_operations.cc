#include "client/sync/mount/fuse_operations.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <cerrno>
#include <cstdio>

#include "client/sync/names.h"

namespace gabion::sync::mount {
namespace {

// For how long the kernel trusts a name and its attributes. It is never told of changes: a notification waits for the folder's
// lock, which can hang a process that is being killed. Cached pages stay valid, as the engine gives each version its own inode.
constexpr double kTrustSeconds = std::chrono::duration<double>(kKernelCacheTime).count();

FuseContext& context_of(fuse_req_t request) { return *static_cast<FuseContext*>(libfuse().fuse_req_userdata(request)); }
FileSystem& files_of(fuse_req_t request) { return context_of(request).files; }
Inode inode_of(fuse_ino_t number) { return static_cast<Inode>(number); }
Volume::Use use_of(const fuse_file_info* file) {
  return (file->flags & O_ACCMODE) == O_RDONLY ? Volume::Use::read : Volume::Use::write;
}

void reply_errno(fuse_req_t request, int number) { libfuse().fuse_reply_err(request, number); }
void reply_status(fuse_req_t request, const Answer<>& answer) { reply_errno(request, answer ? 0 : answer.error().number); }

fuse_entry_param entry_of(fuse_req_t request, const Row& row) {
  fuse_entry_param entry{};
  entry.attr_timeout = entry.entry_timeout = kTrustSeconds;
  struct stat& status = entry.attr;
  entry.ino = status.st_ino = static_cast<fuse_ino_t>(row.inode);
  status.st_mode = row.mode;
  status.st_nlink = row.has_name() ? 1 : 0;
  status.st_uid = context_of(request).user;
  status.st_gid = context_of(request).group;
  status.st_size = static_cast<off_t>(row.size);
  status.st_blksize = kBlockBytes;
  // Also of a placeholder: tar takes a file without blocks for one large hole.
  status.st_blocks = static_cast<blkcnt_t>((row.size + S_BLKSIZE - 1) / S_BLKSIZE);
  status.st_atim = timespec_of(row.atime_ns);
  status.st_mtim = timespec_of(row.mtime_ns);
  status.st_ctim = timespec_of(row.ctime_ns);
  return entry;
}

void reply_entry(fuse_req_t request, const Answer<Row>& row) {
  if (!row) return reply_errno(request, row.error().number);
  const fuse_entry_param entry = entry_of(request, *row);
  libfuse().fuse_reply_entry(request, &entry);
}

void reply_attributes(fuse_req_t request, const Row& row) {
  const fuse_entry_param entry = entry_of(request, row);
  libfuse().fuse_reply_attr(request, &entry.attr, kTrustSeconds);
}

Waiter waiter_of(fuse_req_t request) {
  const std::string path = fmt::format("/proc/{}/comm", libfuse().fuse_req_ctx(request)->pid);
  const Result<std::string> name = read_small_file(AT_FDCWD, path.c_str(), kNameBytesMax, path);
  return {name ? name->substr(0, name->find('\n')) : "unknown",
          [request] { return libfuse().fuse_req_interrupted(request) != 0; }};
}

// An attempt replies only if it succeeds. Returns whether it must be repeated with a waiter.
bool must_wait(fuse_req_t request, const Answer<>& attempt) {
  if (!attempt && attempt.error().number != EAGAIN) reply_status(request, attempt);
  return !attempt && attempt.error().number == EAGAIN;
}

void wait_in_pool(fuse_req_t request, std::function<Answer<>(const Waiter*)> attempt) {
  context_of(request).waiting.run([request, attempt = std::move(attempt)] {
    const Waiter waiter = waiter_of(request);
    if (const Answer<> answer = attempt(&waiter); !answer) reply_status(request, answer);
  });
}

void on_init(void*, fuse_conn_info* connection) {
  connection->want &= ~(FUSE_CAP_ATOMIC_O_TRUNC | FUSE_CAP_AUTO_INVAL_DATA | FUSE_CAP_HANDLE_KILLPRIV);
  // Reads that wait for the server must not hold up those of cached files.
  connection->max_background = connection->congestion_threshold = FuseContext::kWaitingMax / 2;
}

void on_getattr(fuse_req_t request, fuse_ino_t inode, fuse_file_info*) {
  const Answer<Row> row = files_of(request).describe(inode_of(inode));
  if (!row) return reply_errno(request, row.error().number);
  reply_attributes(request, *row);
}

void on_setattr(fuse_req_t request, fuse_ino_t inode, struct stat* wanted, int members, fuse_file_info*) {
  const auto has = [&](int member) { return (members & member) != 0; };
  const FuseContext& context = context_of(request);
  if ((has(FUSE_SET_ATTR_UID) && wanted->st_uid != context.user) || (has(FUSE_SET_ATTR_GID) && wanted->st_gid != context.group)) {
    return reply_errno(request, EPERM);
  }
  FileSystem::Change change;
  if (has(FUSE_SET_ATTR_MODE)) change.permissions = wanted->st_mode;
  if (has(FUSE_SET_ATTR_SIZE)) change.size = wanted->st_size;
  if (has(FUSE_SET_ATTR_ATIME)) change.atime = wanted->st_atim;
  if (has(FUSE_SET_ATTR_MTIME)) change.mtime = wanted->st_mtim;
  if (has(FUSE_SET_ATTR_ATIME_NOW)) change.atime.tv_nsec = UTIME_NOW;
  if (has(FUSE_SET_ATTR_MTIME_NOW)) change.mtime.tv_nsec = UTIME_NOW;
  const auto attempt = [=](const Waiter* waiter) -> Answer<> {
    TRY(const Row row, files_of(request).change(inode_of(inode), change, waiter));
    reply_attributes(request, row);
    return {};
  };
  if (must_wait(request, attempt(nullptr))) wait_in_pool(request, attempt);
}

void on_mknod(fuse_req_t request, fuse_ino_t parent, const char* name, mode_t mode, dev_t) {
  if (!S_ISREG(mode)) return reply_errno(request, EPERM);
  const Answer<Row> row = files_of(request).create({inode_of(parent), name}, mode);
  if (row) files_of(request).close(row->inode, Volume::Use::write);
  reply_entry(request, row);
}

void on_rename(fuse_req_t request, fuse_ino_t parent, const char* name, fuse_ino_t new_parent, const char* new_name,
               unsigned flags) {
  if (flags != 0 && flags != RENAME_NOREPLACE) return reply_errno(request, EINVAL);
  reply_status(request, files_of(request).rename({inode_of(parent), name}, {inode_of(new_parent), new_name}, flags == 0));
}

void on_create(fuse_req_t request, fuse_ino_t parent, const char* name, mode_t mode, fuse_file_info* file) {
  FileSystem& files = files_of(request);
  const Answer<Row> row = files.create({inode_of(parent), name}, S_IFREG | (mode & ALLPERMS), use_of(file));
  if (!row) return reply_errno(request, row.error().number);
  const fuse_entry_param entry = entry_of(request, *row);
  if (libfuse().fuse_reply_create(request, &entry, file) != 0) files.close(row->inode, use_of(file));
}

void on_open(fuse_req_t request, fuse_ino_t inode, fuse_file_info* file) {
  FileSystem& files = files_of(request);
  if (const Answer<> opened = files.open(inode_of(inode), use_of(file)); !opened) return reply_status(request, opened);
  file->keep_cache = 1;
  file->noflush = use_of(file) == Volume::Use::read ? 1 : 0;
  if (libfuse().fuse_reply_open(request, file) != 0) files.close(inode_of(inode), use_of(file));
}

// Unlike a release, it arrives before close() returns.
void on_flush(fuse_req_t request, fuse_ino_t inode, fuse_file_info*) {
  files_of(request).flush(inode_of(inode));
  reply_errno(request, 0);
}

void on_release(fuse_req_t request, fuse_ino_t inode, fuse_file_info* file) {
  files_of(request).close(inode_of(inode), use_of(file));
  reply_errno(request, 0);
}

void on_read(fuse_req_t request, fuse_ino_t inode, std::size_t size, off_t offset, fuse_file_info*) {
  const auto attempt = [=](const Waiter* waiter) -> Answer<> {
    thread_local std::vector<char> buffer;
    buffer.resize(std::max(buffer.size(), size));
    const MutableBytes out = std::as_writable_bytes(std::span(buffer).first(size));
    TRY(const std::size_t count, files_of(request).read(inode_of(inode), offset, out, waiter));
    libfuse().fuse_reply_buf(request, buffer.data(), count);
    return {};
  };
  if (must_wait(request, attempt(nullptr))) wait_in_pool(request, attempt);
}

void on_write(fuse_req_t request, fuse_ino_t inode, const char* data, std::size_t size, off_t offset, fuse_file_info*) {
  const auto attempt = [=](std::string_view bytes, const Waiter* waiter) -> Answer<> {
    TRY_OK(files_of(request).write(inode_of(inode), offset, as_bytes(bytes), waiter));
    libfuse().fuse_reply_write(request, bytes.size());
    return {};
  };
  if (!must_wait(request, attempt({data, size}, nullptr))) return;
  wait_in_pool(request, [attempt, copy = std::string(data, size)](const Waiter* waiter) { return attempt(copy, waiter); });
}

void on_fsync(fuse_req_t request, fuse_ino_t inode, int, fuse_file_info*) {
  context_of(request).waiting.run([=] { reply_status(request, files_of(request).sync(inode_of(inode))); });
}

void on_opendir(fuse_req_t request, fuse_ino_t inode, fuse_file_info* folder) {
  if (const Answer<Row> row = files_of(request).describe(inode_of(inode)); !row) return reply_errno(request, row.error().number);
  folder->fh = ++context_of(request).last_handle;
  libfuse().fuse_reply_open(request, folder);
}

// An open folder is listed as it was at its first read, so that changes neither repeat nor hide an entry.
void on_readdir(fuse_req_t request, fuse_ino_t inode, std::size_t size, off_t offset, fuse_file_info* folder) {
  std::vector<FileSystem::Listed>& listing = context_of(request).listings[folder->fh];
  if (offset == 0 || listing.empty()) {
    auto listed = files_of(request).list(inode_of(inode));
    if (!listed) return reply_errno(request, listed.error().number);
    listing = *std::move(listed);
  }
  std::vector<char> buffer(size);
  std::size_t used = 0;
  for (; offset >= 0 && offset < std::ssize(listing); ++offset) {
    const FileSystem::Listed& entry = listing[offset];
    struct stat status{};
    status.st_ino = static_cast<ino_t>(entry.inode);
    status.st_mode = entry.mode;
    const std::size_t length =
        libfuse().fuse_add_direntry(request, buffer.data() + used, size - used, entry.name.c_str(), &status, offset + 1);
    if (length > size - used) break;
    used += length;
  }
  libfuse().fuse_reply_buf(request, buffer.data(), used);
}

void on_releasedir(fuse_req_t request, fuse_ino_t, fuse_file_info* folder) {
  context_of(request).listings.erase(folder->fh);
  reply_errno(request, 0);
}

void on_statfs(fuse_req_t request, fuse_ino_t) {
  struct statvfs drive{};
  if (::statvfs(context_of(request).directory.c_str(), &drive) != 0) return reply_errno(request, errno);
  drive.f_namemax = kNameBytesMax;
  libfuse().fuse_reply_statfs(request, &drive);
}

}  // namespace

fuse_lowlevel_ops fuse_operations() {
  fuse_lowlevel_ops table{};
  table.init = on_init;
  table.lookup = [](fuse_req_t request, fuse_ino_t parent, const char* name) {
    reply_entry(request, files_of(request).look_up({inode_of(parent), name}));
  };
  table.mkdir = [](fuse_req_t request, fuse_ino_t parent, const char* name, mode_t mode) {
    reply_entry(request, files_of(request).create({inode_of(parent), name}, S_IFDIR | (mode & ALLPERMS)));
  };
  table.unlink = [](fuse_req_t request, fuse_ino_t parent, const char* name) {
    reply_status(request, files_of(request).remove({inode_of(parent), name}, Kind::file));
  };
  table.rmdir = [](fuse_req_t request, fuse_ino_t parent, const char* name) {
    reply_status(request, files_of(request).remove({inode_of(parent), name}, Kind::folder));
  };
  table.symlink = [](fuse_req_t request, const char*, fuse_ino_t, const char*) { reply_errno(request, EPERM); };
  table.link = [](fuse_req_t request, fuse_ino_t, fuse_ino_t, const char*) { reply_errno(request, EPERM); };
  table.getattr = on_getattr;
  table.setattr = on_setattr;
  table.mknod = on_mknod;
  table.rename = on_rename;
  table.create = on_create;
  table.open = on_open;
  table.flush = on_flush;
  table.release = on_release;
  table.read = on_read;
  table.write = on_write;
  table.fsync = table.fsyncdir = on_fsync;
  table.opendir = on_opendir;
  table.readdir = on_readdir;
  table.releasedir = on_releasedir;
  table.statfs = on_statfs;
  return table;
}

}  // namespace gabion::sync::mount
