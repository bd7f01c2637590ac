// What is mounted at a path, and how long files there last. The path need not exist yet. Functions block.
#pragma once

#include <string>

#include "common/result.h"

namespace gabion {

struct MountedPath {
  std::string path;         // without links, and with a final slash
  std::string source;       // the directory that is mounted, as a path in its own file system; empty without /proc
  std::string file_system;  // such as "ext4"
};

MountedPath find_mount(const std::string& directory);

// An error if this process is a systemd service, and the directory is in its PrivateTmp=.
Result<void> check_outlasts_service(const std::string& directory);

// Empty unless the directory is in memory, or in the root file system of a container.
std::string warning_if_temporary(const std::string& directory);

}  // namespace gabion
