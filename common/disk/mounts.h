// What is mounted at a path, and how long files there last. The path need not exist yet. Functions block.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion {

struct MountedPath {
  std::string path;    // without links, and with a final slash
  std::string source;  // the directory that is mounted, as a path in its own file system; empty without /proc
};

MountedPath find_mount(const std::string& directory);

// An error if this process is a systemd service, and the directory is in its PrivateTmp=.
Result<void> check_outlasts_service(const std::string& directory);

// "tmpfs", "ramfs" or "overlay", which is a container's root. Empty for any other file system.
std::string temporary_file_system(const std::string& directory);
// Empty unless the text begins with one of those names. Does not block.
std::string_view why_temporary(std::string_view file_system);

}  // namespace gabion
