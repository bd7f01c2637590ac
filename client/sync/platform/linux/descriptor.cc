#include "client/sync/platform/linux/descriptor.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "common/text.h"

namespace gabion::sync {

FileHandle::~FileHandle() {
  if (native_ < 0) return;
  const int saved = errno;
  ::close(native_);
  errno = saved;
}

Error changed_meanwhile() { return {Errc::conflict, "The file or its folder was changed, moved or deleted in the meantime."}; }

Error file_error(int error_number, std::string_view action) {
  const auto because = [&](Errc code, std::string_view cause) {
    return Error(code, fmt::format("Cannot {}: {}.", action, cause));
  };
  switch (error_number) {
    case ENOENT:
    case ENOTDIR:
    case EISDIR:
    case ELOOP:
    case ESTALE: return changed_meanwhile();
    case EEXIST: return because(Errc::conflict, "the name is taken");
    case ENOTEMPTY: return because(Errc::conflict, "the folder is not empty");
    case EAGAIN: return because(Errc::conflict, "another program is using it");
    case ENOSPC: return because(Errc::exhausted, "the drive is full");
    case EDQUOT: return because(Errc::exhausted, "the user's quota on the drive is used up");
    case EACCES:
    case EPERM: return because(Errc::denied, "permission denied");
    case EROFS: return because(Errc::denied, "the drive is read-only");
    case EFBIG: return because(Errc::too_large, "the file is too large for this file system");
    case EINVAL:
    case EILSEQ: return because(Errc::invalid, "the file system does not allow this name");
    case ENAMETOOLONG: return because(Errc::invalid, "the name is too long for this file system");
    default: return because(Errc::unavailable, to_lower(std::generic_category().message(error_number)));
  }
}

Result<> read_exactly(int file, std::uint64_t offset, MutableBytes out) {
  while (!out.empty()) {
    const ssize_t count = ::pread(file, out.data(), out.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return file_error(errno, "read the file");
    if (count == 0) return Error(Errc::conflict, "The file became shorter while it was read.");
    out = out.subspan(static_cast<std::size_t>(count));
    offset += static_cast<std::uint64_t>(count);
  }
  return {};
}

Result<> write_exactly(int file, std::uint64_t offset, ByteView bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return file_error(count < 0 ? errno : EIO, "write to the folder");
    bytes = bytes.subspan(static_cast<std::size_t>(count));
    offset += static_cast<std::uint64_t>(count);
  }
  return {};
}

Result<std::string> read_small_file(int folder, const char* name, std::size_t bytes_max, std::string_view title) {
  const auto unreadable = [&](int error_number) { return file_error(error_number, fmt::format("read {}", title)); };
  const auto irregular = [&] { return Error(Errc::invalid, fmt::format("Cannot read {}: it is not a regular file.", title)); };
  const FileHandle file(::openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  if (!file && errno == ENOENT) return Error(Errc::not_found, fmt::format("Cannot read {}: it does not exist.", title));
  if (!file) return errno == ELOOP ? irregular() : unreadable(errno);
  struct stat status{};
  if (::fstat(file.get(), &status) != 0) return unreadable(errno);
  if (!S_ISREG(status.st_mode)) return irregular();
  std::string text;
  std::array<char, 16 * KiB> block;
  while (text.size() <= bytes_max) {
    const ssize_t count = ::read(file.get(), block.data(), block.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return unreadable(errno);
    if (count == 0) return text;
    text.append(block.data(), static_cast<std::size_t>(count));
  }
  return Error(Errc::too_large, fmt::format("Cannot read {}: it is larger than {}.", title, format_size(bytes_max)));
}

Result<FileHandle> write_small_file(int folder, const char* name, std::string_view text) {
  FileHandle file(::openat(folder, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600));
  if (!file) return file_error(errno, "write to the folder");
  TRY_OK(write_exactly(file.get(), 0, as_bytes(text)));
  return file;
}

}  // namespace gabion::sync
