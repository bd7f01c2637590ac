#include "common/disk/devices.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/btrfs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <numeric>

#include "common/disk/mounts.h"
#include "common/disk/shortage.h"
#include "common/text.h"

namespace gabion {
namespace {

using SystemPaths = std::vector<std::filesystem::path>;

// None if the directory cannot be read.
SystemPaths system_entries(const std::filesystem::path& directory) {
  SystemPaths entries;
  std::error_code failure;
  for (std::filesystem::directory_iterator it(directory, failure), end; !failure && it != end; it.increment(failure)) {
    entries.push_back(it->path());
  }
  return entries;
}

// The whole devices at the bottom of these block devices of sysfs.
std::vector<std::string> physical_devices(SystemPaths pending) {
  std::vector<std::string> names;
  while (!pending.empty()) {
    std::error_code failure;
    std::filesystem::path entry = std::filesystem::canonical(pending.back(), failure);
    pending.pop_back();
    if (failure) continue;
    // The directory of a partition is inside that of its device.
    if (std::filesystem::exists(entry / "partition", failure)) entry = entry.parent_path();
    const SystemPaths lower = system_entries(entry / "slaves");
    if (lower.empty()) names.push_back(entry.filename());
    pending.insert(pending.end(), lower.begin(), lower.end());
  }
  return names;
}

// ZFS has no entry in sysfs, but udev records the label of each block device in a file "bMAJOR:MINOR".
SystemPaths zfs_pool_members(const std::string& pool, const std::string& root) {
  SystemPaths members;
  for (const std::filesystem::path& device : system_entries(root + "/sys/dev/block")) {
    std::ifstream record(root + "/run/udev/data/b" + device.filename().string());
    bool is_member = false, is_of_pool = false;
    for (std::string line; std::getline(record, line);) {
      is_member |= line == "E:ID_FS_TYPE=zfs_member";
      is_of_pool |= line == "E:ID_FS_LABEL=" + pool;
    }
    if (is_member && is_of_pool) members.push_back(device);
  }
  return members;
}

// As sysfs writes it. Empty if the kernel does not tell.
std::string btrfs_uuid_of(const std::string& directory) {
  const int descriptor = retry_syscall([&] { return ::open(directory.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC); });
  if (descriptor < 0) return {};
  btrfs_ioctl_fs_info_args info{};
  const bool is_known = ::ioctl(descriptor, BTRFS_IOC_FS_INFO, &info) == 0;
  ::close(descriptor);
  if (!is_known) return {};
  const auto part = [id = std::span(info.fsid)](std::size_t from, std::size_t size) {
    return fmt::format("{:02x}", fmt::join(id.subspan(from, size), ""));
  };
  return fmt::format("{}-{}-{}-{}-{}", part(0, 4), part(4, 2), part(6, 2), part(8, 2), part(10, 6));
}

}  // namespace

std::string trace_devices(const Volume& volume, const std::string& root) {
  std::string name = fmt::format("{}:{}", major(volume.device_number), minor(volume.device_number));
  SystemPaths members{root + "/sys/dev/block/" + name};
  if (!volume.btrfs_uuid.empty()) {
    name = "btrfs-" + volume.btrfs_uuid;
    members = system_entries(root + "/sys/fs/btrfs/" + volume.btrfs_uuid + "/devices");
  } else if (!volume.zfs_pool.empty()) {
    name = "zfs-" + volume.zfs_pool;
    members = zfs_pool_members(volume.zfs_pool, root);
  }
  std::vector<std::string> devices = physical_devices(std::move(members));
  return devices.empty() ? name : join_devices(std::move(devices));
}

DeviceLocation locate_directory(const std::string& path) {
  DeviceLocation location;
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return location;
  std::ifstream boot_id("/proc/sys/kernel/random/boot_id");
  std::getline(boot_id, location.machine);
  location.file_system = status.st_dev;
  Volume volume{.device_number = status.st_dev};
  const MountedPath mount = find_mount(path);
  if (mount.type == "btrfs") volume.btrfs_uuid = btrfs_uuid_of(path);
  if (mount.type == "zfs") volume.zfs_pool = split(mount.origin, '/').front();
  location.device = trace_devices(volume);
  if (const std::string type = temporary_file_system(path); !type.empty()) location.device.insert(0, type + "-");
  return location;
}

std::vector<std::string_view> split_devices(std::string_view devices) { return split(devices, '+'); }

std::string join_devices(std::vector<std::string> names) {
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  return fmt::format("{}", fmt::join(names, "+"));
}

bool is_block_storage(std::string_view devices) { return !devices.empty() && devices.find(':') == std::string_view::npos; }

bool have_common_device(std::string_view devices, std::string_view others) {
  const std::vector<std::string_view> names = split_devices(devices);
  return std::ranges::find_first_of(names, split_devices(others)) != names.end();
}

std::vector<std::size_t> device_groups(std::span<const DeviceLocation> locations) {
  std::vector<std::size_t> groups;
  std::map<std::pair<std::string_view, std::string_view>, std::size_t> first_users;  // by machine and device
  for (const DeviceLocation& location : locations) {
    const std::size_t own = groups.size();
    groups.push_back(own);
    if (location.machine.empty()) continue;
    for (const std::string_view device : split_devices(location.device)) {
      const std::size_t other = first_users.try_emplace({location.machine, device}, own).first->second;
      const auto [kept, merged] = std::minmax({groups[own], groups[other]});
      if (kept != merged) std::ranges::replace(groups, merged, kept);
    }
  }
  return groups;
}

std::vector<std::size_t> spread_over_devices(std::span<const DeviceLocation> locations) {
  std::vector<std::size_t> order(locations.size());
  std::iota(order.begin(), order.end(), 0);
  if (!std::ranges::all_of(locations, is_block_storage, &DeviceLocation::device)) return order;
  std::vector<std::size_t> turns, taken(locations.size());
  for (const std::size_t group : device_groups(locations)) turns.push_back(taken[group]++);
  std::ranges::stable_sort(order, {}, [&turns](std::size_t position) { return turns[position]; });
  return order;
}

}  // namespace gabion
