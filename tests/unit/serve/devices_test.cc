// How the device of a file system is found in sysfs.
#include "server/cluster/devices.h"

#include <sys/sysmacros.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <fstream>

#include "tests/support/helpers/temp_dir.h"

namespace gabion::serve {

TEST_CASE("a partition is on its device, and a file system without a block device is named by its number") {
  const test::TempDir sysfs;
  const std::filesystem::path root = sysfs.path();
  std::filesystem::create_directories(root / "dev/block");
  std::filesystem::create_directories(root / "devices/sda/sda2");
  std::ofstream(root / "devices/sda/sda2/partition") << "2\n";
  std::filesystem::create_symlink("../../devices/sda", root / "dev/block/8:0");
  std::filesystem::create_symlink("../../devices/sda/sda2", root / "dev/block/8:2");
  CHECK(device_name(makedev(8, 0), root.string()) == "sda");
  CHECK(device_name(makedev(8, 2), root.string()) == "sda");
  CHECK(device_name(makedev(0, 41), root.string()) == "0:41");
}

}  // namespace gabion::serve
