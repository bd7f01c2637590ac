// What is mounted at a path, and how long files there last. The path need not exist yet. Functions block.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace gabion {

struct MountedPath {
  std::string path;    // without links, and with a final slash
  std::string source;  // the directory that is mounted, as a path in its own file system; empty without /proc
  std::string point;   // where it is mounted
  std::string device;  // MAJOR:MINOR
  std::string type;    // "ext4"
  std::string origin;  // what was given to mount: "/dev/sda1", or a dataset of ZFS
};

MountedPath find_mount(const std::string& directory);
bool is_on_btrfs(const std::string& directory);  // it must exist
bool is_mount_point(const std::string& path);    // false before Linux 5.8
// Also through links, and through two mounts of one file system.
bool is_stored_within(const std::string& path, const std::string& folder);

// An error if this process is a systemd service, and the directory is in its PrivateTmp=.
Result<void> check_outlasts_service(const std::string& directory);

// "tmpfs", "ramfs", "overlay" for a container's root, or "anonymous" for its volume without a name. Otherwise empty.
std::string temporary_file_system(const std::string& directory);
// Empty unless the text begins with one of those names. Does not block.
std::string_view why_temporary(std::string_view file_system);
// Whether the file is in one of those places or in PrivateTmp=, unless all the drives are on the same mount.
bool vanishes_before(const std::string& file, const std::vector<std::string>& drives);

}  // namespace gabion
