#include "common/disk/mounts.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "common/text.h"

namespace gabion {

// The lines of mountinfo are "ID PARENT DEVICE SOURCE POINT OPTIONS... - TYPE ...".
MountedPath find_mount(const std::string& directory) {
  std::error_code failure;
  MountedPath found;
  found.path = std::filesystem::weakly_canonical(directory, failure).string() + "/";
  std::ifstream mounts("/proc/self/mountinfo");
  std::size_t longest = 0;
  for (std::string line; std::getline(mounts, line);) {
    const auto fields = split(line, ' ');
    const auto dash = std::ranges::find(fields, "-");
    if (fields.size() < 5 || fields.end() - dash < 2) continue;
    const std::string point = fields[4] == "/" ? "/" : std::string(fields[4]) + "/";
    if (point.size() < longest || !found.path.starts_with(point)) continue;
    longest = point.size();
    found.source = fields[3];
    found.file_system = dash[1];
  }
  return found;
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

std::string warning_if_temporary(const std::string& directory) {
  const std::string type = find_mount(directory).file_system;
  if (type == "tmpfs" || type == "ramfs") return directory + " is in memory, and will be lost when the machine restarts";
  if (type == "overlay") return directory + " is on an overlay file system; in a container, it will be lost with the container";
  return {};
}

}  // namespace gabion
