#include "server/cluster/devices.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>

#include "common/disk/mounts.h"

namespace gabion::serve {

std::string device_name(std::uint64_t device_number, const std::string& sysfs) {
  std::string number = fmt::format("{}:{}", major(device_number), minor(device_number));
  std::error_code failure;
  const std::filesystem::path entry = std::filesystem::canonical(sysfs + "/dev/block/" + number, failure);
  if (failure) return number;
  // The directory of a partition is inside that of its device.
  const bool partition = std::filesystem::exists(entry / "partition", failure);
  return (partition ? entry.parent_path() : entry).filename().string();
}

DeviceLocation locate_directory(const std::string& path) {
  DeviceLocation location;
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return location;
  std::ifstream boot_id("/proc/sys/kernel/random/boot_id");
  std::getline(boot_id, location.machine);
  location.file_system = status.st_dev;
  location.device = device_name(status.st_dev, "/sys");
  if (const std::string type = temporary_file_system(path); !type.empty()) location.device.insert(0, type + "-");
  return location;
}

}  // namespace gabion::serve
