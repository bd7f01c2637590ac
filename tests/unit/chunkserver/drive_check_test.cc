// Reading a drive in order clears the intact shards, and never a damaged one.
#include <catch2/generators/catch_generators.hpp>

#include "common/log.h"
#include "tests/unit/chunkserver/drive_world.h"

namespace gabion::chunkserver::test {
namespace {

constexpr std::uint64_t kCheckedShards = 60;

struct CheckedWorld : World {
  CheckedWorld() {
    log::set_level(log::Level::error);
    for (std::uint64_t i = 0; i < kCheckedShards; ++i) {
      REQUIRE(put(i, pattern(i, i % 20 == 19 ? 700'000 : 1 + world.rng().below(12'000))).has_value());
    }
    check = store().begin_check();
  }
  void step(std::size_t bytes) { check = world.run(store().continue_check({}, check, bytes)).value(); }
  // Ends the check, and requires that every shard which it has cleared is readable.
  std::size_t in_doubt(std::size_t bytes) {
    while (!check.is_done()) step(bytes);
    const auto shards = world.run(store().list_checked({}, check, {}, 1000)).value();
    for (const CheckedShard& shard : shards) REQUIRE((shard.in_doubt || world.run(store().verify({}, shard.info.key))));
    return std::ranges::count_if(shards, &CheckedShard::in_doubt);
  }

  DriveCheck check;
};

}  // namespace

TEST_CASE("a check clears an intact drive, across a restart and new writes") {
  CheckedWorld w;
  const std::uint64_t stored = w.status().shard_bytes;
  const std::size_t bytes = GENERATE(1, 5000, 4 * MiB);
  w.step(bytes);
  REQUIRE(w.put(100, "new").has_value());
  w.reopen();
  REQUIRE(w.put(101, "newer").has_value());
  CHECK(w.in_doubt(bytes) == 0);
  CHECK(w.check.bytes == stored);
}

TEST_CASE("a flipped bit in a head or a payload puts only its segment in doubt") {
  CheckedWorld w;
  for (std::uint64_t offset = kSegmentHeaderBytes; offset < 30'000; offset += offset < 160 ? 3 : 997) {
    REQUIRE(w.drive.disk.flip_bit(w.segment(0), offset, 2));
    w.check = w.store().begin_check();
    CHECK(w.in_doubt(20'000) < kCheckedShards / 3);
    REQUIRE(w.drive.disk.flip_bit(w.segment(0), offset, 2));
  }
}

TEST_CASE("a bad shard that compaction moves out of the way of a check stays in doubt") {
  CheckedWorld w;
  REQUIRE(w.drive.disk.flip_bit(w.segment(0), kSegmentHeaderBytes + head_bytes(1), 2));
  for (std::uint64_t i = 1; i < kCheckedShards; ++i) REQUIRE(w.remove(i).has_value());
  const std::string first = w.segment(0);
  while (w.segment(0) == first) REQUIRE(w.compact());
  CHECK(w.in_doubt(MiB) == 1);
}

}  // namespace gabion::chunkserver::test
