// The paths and files of system.h on Linux.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "client/sync/platform/linux/descriptor.h"
#include "client/sync/platform/system.h"
#include "common/disk/disk.h"

namespace gabion::sync {
namespace {

namespace fs = std::filesystem;

// The XDG specification says to ignore a relative path.
Result<std::string> make_xdg_directory(const char* variable, std::string_view below_home) {
  const char* given = std::getenv(variable);
  const fs::path base = given != nullptr && *given == '/' ? fs::path(given) : fs::path(home_directory()) / below_home;
  if (!base.is_absolute()) return Error(Errc::invalid, fmt::format("Set HOME or {} to an absolute path.", variable));
  const fs::path path = base / "gabion-sync";
  std::error_code error;
  fs::create_directories(base, error);
  if (!error && ::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) error.assign(errno, std::generic_category());
  const fs::path real = error ? path : fs::canonical(path, error);
  if (error) return errno_error(error.value(), "Cannot create", path.native());
  return real.native();
}

}  // namespace

bool is_absolute_path(std::string_view path) { return path.starts_with('/'); }

Result<std::string> resolve_path(const std::string& path) {
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  if (error) return Error(Errc::not_found, "The current directory does not exist.");
  const fs::path real = fs::weakly_canonical(absolute, error);
  // A path that cannot be followed is taken as it is written, so that `why` can explain it.
  std::string text = (error ? absolute.lexically_normal() : real).native();
  if (text.size() > 1 && text.ends_with('/')) text.pop_back();
  return text;
}

bool path_exists(const std::string& path) {
  struct stat status{};
  return ::lstat(path.c_str(), &status) == 0;
}

std::string local_spelling(std::string_view path) { return std::string(path); }

std::string disk_spelling(std::string_view path) { return std::string(path); }

Result<std::string> make_own_directory(OwnDirectory which) {
  if (which == OwnDirectory::settings) return make_xdg_directory("XDG_CONFIG_HOME", ".config");
  return make_xdg_directory("XDG_STATE_HOME", ".local/state");
}

Result<> make_private_directory(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return errno_error(errno, "Cannot create", path);
  return {};
}

Result<std::string> read_whole_file(const std::string& path, std::size_t bytes_max, std::string_view title) {
  return read_small_file(AT_FDCWD, path.c_str(), bytes_max, title);
}

Result<> replace_whole_file(const std::string& path, const std::string& text) {
  TRY(const auto disk, PosixDisk::open_root(fs::path(path).parent_path()));
  return replace_file(*disk, fs::path(path).filename(), text);
}

void allocate_file(const std::string& path, std::uint64_t bytes) {
  const FileHandle file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file && ::posix_fallocate(file.get(), 0, static_cast<off_t>(bytes)) != 0) ::unlink(path.c_str());
}

// The file's mode is its protection.
Result<std::string> protect_secret(std::string text) { return text; }

Result<std::string> reveal_secret(std::string stored) { return stored; }

Result<FileHandle> lock_file(const std::string& path, IfLocked if_locked) {
  FileHandle file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  const int operation = if_locked == IfLocked::wait ? LOCK_EX : LOCK_EX | LOCK_NB;
  if (!file || ::flock(file.get(), operation) != 0) return errno_error(errno, "Cannot lock", path);
  return file;
}

bool is_deleted(const FileHandle& file) {
  struct stat status{};
  return ::fstat(file.get(), &status) == 0 && status.st_nlink == 0;
}

}  // namespace gabion::sync
