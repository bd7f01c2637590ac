#include "common/disk/mounts.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "common/disk/shortage.h"
#include "common/text.h"

namespace gabion {
namespace {

// A container engine names such a volume with 64 hexadecimal digits.
bool is_anonymous_volume(const std::filesystem::path& source) {
  const std::string name = source.parent_path().filename();
  if (name == "kubernetes.io~empty-dir") return true;
  return source.filename() == "_data" && name.size() == 64 && name.find_first_not_of("0123456789abcdef") == std::string::npos;
}

// The kernel writes a space in a path as \040.
std::string unescape_spaces(std::string_view field) {
  std::string path(field);
  for (std::size_t at = 0; (at = path.find("\\040", at)) != std::string::npos;) path.replace(at, 4, " ");
  return path;
}

}  // namespace

// The lines of mountinfo are "ID PARENT DEVICE SOURCE POINT ... - TYPE ORIGIN OPTIONS".
MountedPath find_mount(const std::string& directory) {
  std::error_code failure;
  MountedPath found;
  found.path = std::filesystem::weakly_canonical(directory, failure).string() + "/";
  std::ifstream mounts("/proc/self/mountinfo");
  std::size_t longest = 0;
  for (std::string line; std::getline(mounts, line);) {
    const auto fields = split(line, ' ');
    const auto separator = std::ranges::find(fields, "-");
    if (separator - fields.begin() < 5 || fields.end() - separator < 3) continue;
    const std::string point = fields[4] == "/" ? "/" : unescape_spaces(fields[4]) + "/";
    if (point.size() < longest || !found.path.starts_with(point)) continue;
    longest = point.size();
    found.source = unescape_spaces(fields[3]);
    found.point = point;
    found.device = fields[2];
    found.type = separator[1];
    found.origin = separator[2];
  }
  return found;
}

bool is_on_btrfs(const std::string& directory) {
  struct statfs system{};
  return retry_syscall([&] { return ::statfs(directory.c_str(), &system); }) == 0 && system.f_type == BTRFS_SUPER_MAGIC;
}

bool is_mount_point(const std::string& path) {
  struct statx status{};
  return ::statx(AT_FDCWD, path.c_str(), 0, 0, &status) == 0 && (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

bool is_stored_within(const std::string& path, const std::string& folder) {
  const auto on_device = [](const std::string& each) {
    const MountedPath mount = find_mount(each);
    const std::filesystem::path whole = mount.device + mount.source + "/" + mount.path.substr(mount.point.size());
    return whole.lexically_normal().string();
  };
  std::error_code unreachable;  // such a folder would count as the root
  return std::filesystem::exists(folder, unreachable) && on_device(path).starts_with(on_device(folder));
}

Result<void> check_outlasts_service(const std::string& directory) {
  // A server that another service starts, such as a CI runner, may be meant to be temporary.
  const char* const service = std::getenv("SYSTEMD_EXEC_PID");
  if (service == nullptr || service != std::to_string(::getpid())) return {};
  if (find_mount(directory).source.find("/systemd-private-") == std::string::npos) return {};
  return Error(Errc::invalid, directory +
                                  " is in the service's private temporary folder, which systemd erases when the service "
                                  "stops. Choose a directory outside /tmp and /var/tmp");
}

std::string temporary_file_system(const std::string& directory) {
  if (is_anonymous_volume(find_mount(directory).source)) return "anonymous";
  struct statfs system{};
  for (std::filesystem::path path = directory; ::statfs(path.c_str(), &system) != 0; path = path.parent_path()) {
    if (errno != ENOENT || !path.has_relative_path()) return {};
  }
  switch (system.f_type) {
    case OVERLAYFS_SUPER_MAGIC: return "overlay";
    case RAMFS_MAGIC: return "ramfs";
    case TMPFS_MAGIC: return "tmpfs";
    default: return {};
  }
}

std::string_view why_temporary(std::string_view file_system) {
  if (file_system.starts_with("overlay")) return "on an overlay file system, which is lost when its container is replaced";
  if (file_system.starts_with("anonymous")) return "in a volume without a name, which the next container may not get";
  const bool is_memory = file_system.starts_with("tmpfs") || file_system.starts_with("ramfs");
  return is_memory ? "in memory, which is lost at a restart" : "";
}

bool vanishes_before(const std::string& file, const std::vector<std::string>& drives) {
  if (temporary_file_system(file).empty() && check_outlasts_service(file)) return false;
  const std::string own = find_mount(file).point;
  return std::ranges::any_of(drives, [&own](const std::string& drive) { return find_mount(drive).point != own; });
}

}  // namespace gabion
