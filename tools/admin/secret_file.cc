#include "tools/admin/secret_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "common/disk/disk.h"

namespace gabion::admin {
namespace {

Result<void> sync_folder_of(const std::filesystem::path& path) {
  TRY(const auto folder, PosixDisk::open_root(path.has_parent_path() ? path.parent_path().string() : "."));
  return folder->sync_dir("");
}

Result<void> create_private_folder(const std::filesystem::path& path, FileOwner owner) {
  if (::mkdir(path.c_str(), S_IRWXU) != 0) return errno == EEXIST ? Result<void>() : errno_error(errno, "create", path.string());
  if (::lchown(path.c_str(), owner.user, owner.group) != 0) return errno_error(errno, "chown", path.string());
  return sync_folder_of(path);
}

Result<void> write_synced(const std::filesystem::path& path, int flags, std::string_view text, std::optional<FileOwner> owner) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, S_IRUSR | S_IWUSR);
  if (file < 0) return errno_error(errno, "create", path.string());
  errno = ENOSPC;  // the cause of a short write
  const bool is_written = (!owner || ::fchown(file, owner->user, owner->group) == 0) &&
                          ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) && ::fsync(file) == 0;
  const int cause = errno;
  ::close(file);
  if (is_written) return sync_folder_of(path);
  if (flags == O_EXCL) ::unlink(path.c_str());
  return errno_error(cause, "write", path.string());
}

}  // namespace

Result<void> create_secret_file(const std::filesystem::path& path, std::string_view text, std::optional<FileOwner> owner) {
  if (owner) TRY_OK(create_private_folder(path.parent_path(), *owner));
  return write_synced(path, O_EXCL, text, owner);
}

Result<void> append_to_secret_file(const std::filesystem::path& path, std::string_view text) {
  return write_synced(path, O_APPEND, text, std::nullopt);
}

}  // namespace gabion::admin
