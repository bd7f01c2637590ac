#include "tools/backup/output.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "common/disk/shortage.h"

namespace gabion::offline {
namespace {

constexpr std::size_t kFileNameMax = 255;

Result<void> check_file_name(std::string_view name) {
  if (!name.empty() && name != "." && name != ".." && name.size() <= kFileNameMax) return {};
  return Error(Errc::invalid, "a part of its key is empty, \".\", \"..\" or longer than 255 bytes, so it is no path");
}

Error name_error(int number, std::string_view what, std::string_view name) {
  Error error = errno_error(number, what, name);
  if (number == ENOTDIR || number == ELOOP) return {Errc::invalid, fmt::format("\"{}\" exists and is no folder", name)};
  // The file system does not allow this name.
  if (number == EINVAL || number == EILSEQ || number == ENAMETOOLONG) error.code = Errc::invalid;
  return error;
}

}  // namespace

Descriptor::~Descriptor() {
  if (fd_ >= 0) ::close(fd_);
}

Result<Descriptor> open_output_folder(const std::string& path) {
  std::error_code failure;
  std::filesystem::create_directories(path, failure);
  if (failure) return errno_error(failure.value(), "make the folder", path);
  Descriptor folder(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0) return errno_error(errno, "open", path);
  return folder;
}

Result<Descriptor> open_folders_of(const Descriptor& root, std::string_view key) {
  Descriptor folder(::fcntl(root.get(), F_DUPFD_CLOEXEC, 0));
  if (folder.get() < 0) return errno_error(errno, "open", "the output folder");
  for (std::size_t slash = key.find('/'); slash != std::string_view::npos; slash = key.find('/')) {
    const std::string name(key.substr(0, slash));
    key.remove_prefix(slash + 1);
    TRY_OK(check_file_name(name));
    if (::mkdirat(folder.get(), name.c_str(), 0777) != 0 && errno != EEXIST) return name_error(errno, "make the folder", name);
    const int below = ::openat(folder.get(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (below < 0) return name_error(errno, "open", name);
    folder = Descriptor(below);
  }
  return folder;
}

Result<void> write_all(int fd, ByteView bytes) {
  while (!bytes.empty()) {
    const ssize_t written = retry_syscall([&] { return ::write(fd, bytes.data(), bytes.size()); });
    if (written < 0) return errno_error(errno, "write", "the output");
    bytes = bytes.subspan(static_cast<std::size_t>(written));
  }
  return {};
}

Result<void> sync_output(const Descriptor& folder) {
  if (::syncfs(folder.get()) != 0) return errno_error(errno, "sync", "the output");
  return {};
}

OutputFile::~OutputFile() {
  if (!temporary_.empty()) ::unlinkat(folder_.get(), temporary_.c_str(), 0);
}

Result<void> OutputFile::check_name_is_free() const {
  struct stat status{};
  if (::fstatat(folder_.get(), name_.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0) {
    return Error(Errc::already_exists, fmt::format("\"{}\" exists, and is not replaced", name_));
  }
  return errno == ENOENT ? Result<void>() : name_error(errno, "look for", name_);
}

Result<void> OutputFile::create(std::uint32_t permissions) {
  TRY_OK(check_file_name(name_));
  TRY_OK(check_name_is_free());
  for (unsigned attempt = 0;; ++attempt) {
    std::string temporary = fmt::format(".gabion-{}-{}.part", ::getpid(), attempt);
    if (temporary == name_) continue;
    const int fd = ::openat(folder_.get(), temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, permissions & 0777);
    if (fd < 0 && errno == EEXIST) continue;
    if (fd < 0) return errno_error(errno, "create", name_);
    file_ = Descriptor(fd);
    temporary_ = std::move(temporary);
    return {};
  }
}

Result<void> OutputFile::publish(std::int64_t modified_ns) {
  constexpr std::int64_t kSecondNs = 1'000'000'000;
  const std::int64_t fraction = (modified_ns % kSecondNs + kSecondNs) % kSecondNs;
  const timespec times[] = {{0, UTIME_OMIT}, {modified_ns / kSecondNs - (modified_ns % kSecondNs < 0 ? 1 : 0), fraction}};
  if (::futimens(file_.get(), times) != 0) return errno_error(errno, "set the time of", name_);
  // RENAME_NOREPLACE is not available on NFS.
  TRY_OK(check_name_is_free());
  if (::renameat(folder_.get(), temporary_.c_str(), folder_.get(), name_.c_str()) != 0) return name_error(errno, "create", name_);
  temporary_.clear();
  return {};
}

}  // namespace gabion::offline
