// Which file system and which block device a drive's directory is on. Directories on one file system share its capacity;
// directories on one device fail together. Only plain devices and their partitions are recognized: logical volumes, btrfs
// subvolumes and ZFS datasets each count as a device of their own. Functions block.
#pragma once

#include <cstdint>
#include <string>

namespace gabion::serve {

struct DeviceLocation {
  std::string machine;  // the kernel's boot ID; empty: the location is not known
  std::uint64_t file_system = 0;
  std::string device;  // "sda"; "MAJOR:MINOR" for a file system without a block device, as "tmpfs-0:23" if it is temporary
};

DeviceLocation locate_directory(const std::string& path);

// The whole device with this number, or that the partition with this number is on. `sysfs` is normally "/sys".
std::string device_name(std::uint64_t device_number, const std::string& sysfs);

}  // namespace gabion::serve
