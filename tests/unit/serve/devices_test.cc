// How the devices of a file system are found in sysfs, and which drives fail together.
#include "common/disk/devices.h"

#include <sys/sysmacros.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <fstream>

#include "tests/support/helpers/temp_dir.h"

namespace gabion::serve {
namespace {

// The disks sda (8:0), sdb (8:16) and sdc (8:32), each with one partition, whose number follows.
class FakeMachine {
 public:
  FakeMachine() {
    for (int disk = 0; disk < 3; ++disk) {
      const std::string name = std::string("sd") + static_cast<char>('a' + disk);
      add(name, "8:" + std::to_string(16 * disk));
      add_partition(name, name + "1", "8:" + std::to_string(16 * disk + 1));
    }
  }
  void add(const std::string& device, const std::string& number, const std::vector<std::string>& lower = {}) {
    std::filesystem::create_directories(root_ / "sys/devices" / device / "slaves");
    link("sys/dev/block/" + number, device);
    for (const std::filesystem::path each : lower) link("sys/devices" / (device / ("slaves" / each.filename())), each);
  }
  void add_partition(const std::string& device, const std::string& name, const std::string& number) {
    write("sys/devices/" + device + "/" + name + "/partition", "1\n");
    link("sys/dev/block/" + number, device + "/" + name);
  }
  void link(const std::filesystem::path& path, const std::filesystem::path& device) {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::filesystem::create_symlink(root_ / "sys/devices" / device, root_ / path);
  }
  void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text;
  }
  std::string trace(const Volume& volume) const { return trace_devices(volume, root_); }

 private:
  const test::TempDir directory_;
  const std::filesystem::path root_ = directory_.path();
};

}  // namespace

TEST_CASE("a partition is on its device, and a file system without a block device is named by its number") {
  const FakeMachine machine;
  CHECK(machine.trace({makedev(8, 0)}) == "sda");
  CHECK(machine.trace({makedev(8, 1)}) == "sda");
  CHECK(machine.trace({makedev(0, 41)}) == "0:41");
}

TEST_CASE("logical volumes and arrays are traced through all layers") {
  FakeMachine machine;
  machine.add("md0", "9:0", {"sdb/sdb1", "sda/sda1"});
  machine.add_partition("md0", "md0p1", "259:0");
  machine.add("dm-0", "253:0", {"md0/md0p1"});
  machine.add("dm-1", "253:1", {"dm-0", "md0", "sdc"});
  machine.add("dm-2", "253:2", {"sdc/sdc1"});
  CHECK(machine.trace({makedev(259, 0)}) == "sda+sdb");
  CHECK(machine.trace({makedev(253, 1)}) == "sda+sdb+sdc");
  CHECK(machine.trace({makedev(253, 2)}) == "sdc");
}

TEST_CASE("btrfs and ZFS are traced to the members of their pool, or else named after it") {
  FakeMachine machine;
  machine.add("dm-0", "253:0", {"sdc/sdc1"});
  machine.link("sys/fs/btrfs/1234/devices/sda1", "sda/sda1");
  machine.link("sys/fs/btrfs/1234/devices/dm-0", "dm-0");
  CHECK(machine.trace({.device_number = makedev(0, 41), .btrfs_uuid = "1234"}) == "sda+sdc");
  CHECK(machine.trace({.device_number = makedev(0, 42), .btrfs_uuid = "5678"}) == "btrfs-5678");

  machine.write("run/udev/data/b8:1", "E:ID_FS_LABEL=tank\nE:ID_FS_TYPE=ext4\n");
  machine.write("run/udev/data/b8:17", "E:ID_FS_LABEL=tank\nE:ID_FS_TYPE=zfs_member\n");
  machine.write("run/udev/data/b253:0", "E:ID_FS_LABEL=tank\nE:ID_FS_TYPE=zfs_member\n");
  CHECK(machine.trace({.device_number = makedev(0, 43), .zfs_pool = "tank"}) == "sdb+sdc");
  CHECK(machine.trace({.device_number = makedev(0, 44), .zfs_pool = "tan"}) == "zfs-tan");
}

TEST_CASE("drives fail together if a chain of common devices on one machine links them") {
  const std::vector<DeviceLocation> locations{{"a", 1, "sda"}, {"a", 2, "sdb"},     {"b", 1, "sda"}, {"a", 3, "sdaa"},
                                              {"", 0, ""},     {"a", 4, "sda+sdb"}, {"", 0, ""}};
  CHECK(device_groups(locations) == std::vector<std::size_t>{0, 0, 2, 3, 4, 0, 6});
  CHECK(have_common_device("sda+sdb", "sdb+sdc"));
  CHECK_FALSE(have_common_device("sda+sdb", "sdaa"));
}

TEST_CASE("drives are taken from each device in turn, but memory is not preferred to a disk") {
  std::vector<DeviceLocation> locations{{"a", 1, "sda"}, {"a", 2, "sda"}, {"a", 3, "sda"}, {"a", 4, "sdb"}, {"a", 5, "sdb"}};
  CHECK(spread_over_devices(locations) == std::vector<std::size_t>{0, 3, 1, 4, 2});
  locations.back().device = "tmpfs-0:23";
  CHECK(spread_over_devices(locations) == std::vector<std::size_t>{0, 1, 2, 3, 4});
}

}  // namespace gabion::serve
