// Which file system and which physical devices a drive's directory is on. Directories on one file system share its capacity;
// directories with a device in common fail together. Partitions, logical volumes, arrays, btrfs and ZFS are traced to all their
// devices, whether they stripe or mirror. Functions block, unless they only take names.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gabion {

struct DeviceLocation {
  std::string machine;  // the kernel's boot ID; empty: the location is not known
  std::uint64_t file_system = 0;
  // "sda", or "sda+sdb" for several. "MAJOR:MINOR" for a file system without a block device, as "tmpfs-0:23" if it is temporary.
  std::string device;
};

DeviceLocation locate_directory(const std::string& path);

// What a file system says about its storage.
struct Volume {
  std::uint64_t device_number = 0;
  std::string btrfs_uuid = {};
  std::string zfs_pool = {};
};
// For DeviceLocation::device. A pool whose devices cannot be found is named itself. `root` precedes /sys and /run.
std::string trace_devices(const Volume& volume, const std::string& root = "");

// The single names in a DeviceLocation::device, and back.
std::vector<std::string_view> split_devices(std::string_view devices);
std::string join_devices(std::vector<std::string> names);
bool is_block_storage(std::string_view devices);                             // not memory, FUSE or a network file system
bool have_common_device(std::string_view devices, std::string_view others);  // of one machine

// For each location, the position of the first one with which it shares a device, directly or through others; otherwise its own.
std::vector<std::size_t> device_groups(std::span<const DeviceLocation> locations);
// The positions of the locations, taking one of each such group in turn. The order stays if one is on no block device.
std::vector<std::size_t> spread_over_devices(std::span<const DeviceLocation> locations);

}  // namespace gabion
