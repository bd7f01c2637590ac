#include "server/cluster/drive_folders.h"

#include <sys/stat.h>

#include <cerrno>
#include <filesystem>

namespace gabion::serve {

DriveFolders look_at_folders(const std::string& root, DriveFolders earlier) {
  for (const char* const folder : {"", "/segments", "/metadata", "/metadata/log", "/metadata/state"}) {
    const std::string path = root + folder;
    struct stat found{};
    if (::stat(path.c_str(), &found) != 0) {
      if (errno == ENOENT && earlier.inodes.contains(path)) earlier.problem = "the folder " + path + " is gone";
    } else if (const std::pair<std::uint64_t, std::uint64_t> inode(found.st_dev, found.st_ino);
               earlier.inodes.emplace(path, inode).first->second != inode) {
      earlier.problem = "the folder " + path + " was replaced";
    }
    if (!earlier.problem.empty()) break;
  }
  return earlier;
}

std::uint64_t measure_folder(const std::string& path) {
  namespace fs = std::filesystem;
  std::uint64_t bytes = 0;
  std::error_code failed;
  const auto options = fs::directory_options::skip_permission_denied;
  for (fs::recursive_directory_iterator it(path, options, failed), end; !failed && it != end; it.increment(failed)) {
    std::error_code skipped;
    const std::uint64_t size = it->file_size(skipped);
    if (!skipped && !it->path().filename().string().starts_with("ballast")) bytes += size;
  }
  return bytes;
}

}  // namespace gabion::serve
