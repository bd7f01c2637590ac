// The folders of a drive in the real file system. A node keeps files open, so it would go on writing to a folder that was moved
// away, and lose those writes at its next start. Functions block.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace gabion::serve {

struct DriveFolders {
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> inodes;  // by path, with the device
  std::string problem;  // a folder of the earlier look is gone or is another one; empty: none
};

DriveFolders look_at_folders(const std::string& root, DriveFolders earlier);

// The size of the files below the path, without the space that is only reserved. Skips what cannot be read.
std::uint64_t measure_folder(const std::string& path);

}  // namespace gabion::serve
