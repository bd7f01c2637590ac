// A drive with small segments on a simulated disk.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "chunkserver/drive_store.h"
#include "tests/support/sim/sim_drive.h"
#include "tests/unit/chunkserver/shard_store_contract.h"

namespace gabion::chunkserver::test {

inline DriveOptions small_options() {
  DriveOptions options;
  options.segment_bytes = 64 * KiB;
  options.batch_bytes = 32 * KiB;
  options.reserve_share = 0;
  options.reserve_segments = 0;
  return options;
}

struct World {
  explicit World(const DriveOptions& options = small_options()) : drive(world, options) { open(); }
  void open() {
    const auto opened = drive.open();
    INFO((opened.has_error() ? opened.error().message : ""));
    REQUIRE(opened.has_value());
  }
  void reopen() {
    drive.close();
    open();
  }
  void crash(sim::Crash how) {
    drive.crash(how);
    open();
  }
  DriveStore& store() { return *drive.engine; }
  Result<void> put(std::uint64_t number, const std::string& text) {
    return world.run(store().put({}, key_of(number), {Bytes::copy_of(text)}));
  }
  Result<Bytes> read(std::uint64_t number) { return world.run(store().read({}, key_of(number), 0, 0)); }
  Result<void> remove(std::uint64_t number) { return world.run(store().remove({}, {key_of(number)})); }
  DriveStatus status() { return *world.run(store().status({})); }
  bool compact() {
    const auto compacted = world.run(store().compact_once());
    REQUIRE(compacted.has_value());
    return *compacted;
  }
  std::vector<std::string> segments() { return *drive.disk.list(kSegmentsDir); }
  std::string segment(std::size_t i) { return std::string(kSegmentsDir) + "/" + segments().at(i); }

  sim::SimWorld world{7};
  sim::SimDrive drive;
};

}  // namespace gabion::chunkserver::test
