// What the compaction of a drive frees, what it keeps, and when it runs.
#include <catch2/catch_test_macros.hpp>
#include <set>

#include "tests/support/helpers/code_of.h"
#include "tests/unit/chunkserver/drive_world.h"

namespace gabion::chunkserver::test {

using gabion::test::code_of;

TEST_CASE("the reserve keeps room for removes and compaction when puts are refused") {
  DriveOptions options = small_options();
  options.reserve_segments = 3;
  World world(options);
  world.drive.disk.set_capacity(1 * MiB);
  std::uint64_t stored = 0;
  while (world.put(stored, pattern(stored, 10000))) ++stored;
  CHECK(world.status().available_bytes < 11000);
  const auto full = world.status().segment_bytes;
  for (std::uint64_t i = 0; i < stored; ++i) {
    if (i % 3 != 0) REQUIRE(world.remove(i).has_value());
  }
  while (world.compact()) {
  }
  CHECK(world.status().segment_bytes < full / 2);
  CHECK(world.put(1000, pattern(1000, 10000)).has_value());
  for (std::uint64_t i = 0; i < stored; i += 3) CHECK(world.read(i)->text() == pattern(i, 10000));
}

TEST_CASE("compaction frees what was removed and replaced and keeps every live shard") {
  World world;
  for (std::uint64_t i = 0; i < 60; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  for (std::uint64_t i = 0; i < 60; ++i) {
    if (i % 4 == 1) REQUIRE(world.put(i, pattern(i + 1000, 3000)).has_value());
    if (i % 4 == 2 || i % 4 == 3) REQUIRE(world.remove(i).has_value());
  }
  const DriveStatus before = world.status();
  while (world.compact()) {
  }
  const DriveStatus after = world.status();
  CHECK(after.shards == before.shards);
  CHECK(after.shard_bytes == before.shard_bytes);
  CHECK(after.segment_bytes < before.segment_bytes * 2 / 3);
  const auto check_all = [&] {
    for (std::uint64_t i = 0; i < 60; ++i) {
      if (i % 4 == 0) CHECK(world.read(i)->text() == pattern(i, 5000));
      if (i % 4 == 1) CHECK(world.read(i)->text() == pattern(i + 1000, 3000));
      if (i % 4 >= 2) CHECK(code_of(world.read(i)) == Errc::not_found);
    }
  };
  check_all();
  world.drive.close();
  world.drive.index.damage();
  world.open();
  check_all();
}

TEST_CASE("compaction does not read a segment that has neither live shards nor tombstones") {
  World world;
  for (std::uint64_t i = 0; i < 10; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  world.reopen();
  for (std::uint64_t i = 0; i < 10; ++i) REQUIRE(world.remove(i).has_value());
  const std::string first = world.segment(0);
  world.drive.disk.fail_reads_of(first);
  CHECK(world.compact());
  CHECK(world.segment(0) != first);
}

TEST_CASE("compaction frees the garbage of the only segment, but does not end it for little") {
  DriveOptions options = small_options();
  options.segment_bytes = 32 * MiB;
  World world(options);
  for (std::uint64_t i = 0; i < 40; ++i) REQUIRE(world.put(i, pattern(i, 50'000)).has_value());
  for (std::uint64_t i = 0; i < 18; ++i) REQUIRE(world.remove(i).has_value());
  CHECK_FALSE(world.compact());  // 45% of it, but less than 1 MiB
  for (std::uint64_t i = 18; i < 38; ++i) REQUIRE(world.remove(i).has_value());
  CHECK(world.compact());
  CHECK_FALSE(world.compact());
  CHECK(world.status().segment_bytes < 110'000);
  world.crash(sim::Crash::drop_all);
  for (std::uint64_t i = 0; i < 38; ++i) CHECK(code_of(world.read(i)) == Errc::not_found);
  for (std::uint64_t i = 38; i < 40; ++i) CHECK(world.read(i)->text() == pattern(i, 50'000));
}

TEST_CASE("what was stored before a position is told from what came later, also after compaction and a new index") {
  World world;
  for (std::uint64_t i = 0; i < 40; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  const std::uint64_t position = world.store().position();
  const auto before = [&] {
    std::set<ShardKey> keys;
    for (ShardKey from;;) {
      const auto page = world.world.run(world.store().list_before({}, position, from, 3));
      REQUIRE(page.has_value());
      CHECK(page->shards.size() <= 3);
      for (const ShardInfo& shard : page->shards) keys.insert(shard.key);
      if (!page->more) return keys;
      REQUIRE(!page->shards.empty());
      from = *next_key(page->shards.back().key);
    }
  };
  CHECK(before().size() == 40);
  for (std::uint64_t i = 40; i < 60; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  REQUIRE(world.put(3, pattern(3, 5000)).has_value());  // again: it counts as new
  for (std::uint64_t i = 0; i < 40; i += 2) REQUIRE(world.remove(i).has_value());
  std::set<ShardKey> left;
  for (std::uint64_t i = 1; i < 40; i += 2) {
    if (i != 3) left.insert(key_of(i));
  }
  CHECK(before() == left);
  while (world.compact()) {
  }
  CHECK(before() == left);
  CHECK(world.store().position() > position);
  world.reopen();
  CHECK(before() == left);
  CHECK(world.store().position() > position);
}

TEST_CASE("tombstones go once nothing is left that they cover, and compaction comes to rest") {
  World world;
  for (std::uint64_t i = 0; i < 200; ++i) REQUIRE(world.put(i, pattern(i, 2000)).has_value());
  for (std::uint64_t i = 0; i < 200; ++i) REQUIRE(world.remove(i).has_value());
  world.reopen();
  REQUIRE(world.put(1000, "something newer").has_value());
  int rounds = 0;
  while (world.compact()) REQUIRE(++rounds < 100);
  CHECK(world.segments().size() <= 2);
  CHECK(world.status().segment_bytes < 1000);
}

TEST_CASE("what was removed is in no segment any more after the time for that, however little it is") {
  DriveOptions options = small_options();
  options.erase_within = std::chrono::hours(8);
  World world(options);
  for (std::uint64_t i = 0; i < 20; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  const auto is_somewhere = [&world](std::uint64_t i) {
    for (std::size_t s = 0; s < world.segments().size(); ++s) {
      const auto file = *world.drive.disk.open(world.segment(s), OpenMode::read);
      const Buffer content(*file->size());
      REQUIRE(file->read(0, content.span(), ReadMode::wait).has_value());
      if (Bytes(content).text().find(pattern(i, 5000)) != std::string_view::npos) return true;
    }
    return false;
  };
  CHECK(world.status().garbage_since == 0);
  const WallMicros before = world.world.clock().wall();
  REQUIRE(world.remove(2).has_value());
  REQUIRE(world.put(19, pattern(119, 5000)).has_value());  // in the segment that still grows
  CHECK(world.status().garbage_since >= before);
  world.world.run_for(std::chrono::hours(4));
  CHECK(!world.compact());
  CHECK(is_somewhere(2));
  SECTION("in one go") {}
  SECTION("also after a restart") { world.reopen(); }
  SECTION("also when nobody knows since when it is there") {
    world.drive.close();
    world.drive.index.damage();
    world.open();
    CHECK(world.status().garbage_since == kLongAgo);
  }
  world.world.run_for(std::chrono::hours(3));
  while (world.compact()) {
  }
  CHECK(!is_somewhere(2));
  CHECK(!is_somewhere(19));
  CHECK(world.status().garbage_since == 0);
  for (std::uint64_t i = 0; i < 20; ++i) {
    if (i != 2) CHECK(world.read(i)->text() == pattern(i == 19 ? 119 : i, 5000));
  }
  REQUIRE(world.put(30, "it goes on").has_value());
  CHECK(!world.compact());
}

TEST_CASE("compaction keeps to its rate") {
  DriveOptions options = small_options();
  options.compact_bytes_per_second = 10 * KiB;
  World world(options);
  for (std::uint64_t i = 0; i < 12; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  for (std::uint64_t i = 0; i < 12; i += 2) REQUIRE(world.remove(i).has_value());
  for (std::uint64_t i = 20; i < 30; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  const TimePoint before = world.world.clock().now();
  REQUIRE(world.compact());
  const double seconds = std::chrono::duration<double>(world.world.clock().now() - before).count();
  const auto bytes = static_cast<double>(world.drive.metrics.compacted_bytes.value());
  CHECK(bytes > 0);
  CHECK(seconds >= bytes / (10 * KiB) * 0.99);
}

TEST_CASE("background compaction runs by itself, can be paused, and ends with stop") {
  DriveOptions options = small_options();
  World world(options);
  world.store().start();
  world.store().pause_compaction(true);
  for (std::uint64_t i = 0; i < 40; ++i) REQUIRE(world.put(i, pattern(i, 5000)).has_value());
  for (std::uint64_t i = 0; i < 40; ++i) REQUIRE(world.remove(i).has_value());
  world.world.run_for(std::chrono::seconds(60));
  CHECK(world.drive.metrics.compacted_segments.value() == 0);
  world.store().pause_compaction(false);
  world.world.run_for(std::chrono::seconds(60));
  CHECK(world.drive.metrics.compacted_segments.value() > 0);
  world.reopen();
  CHECK(world.status().shards == 0);
}

}  // namespace gabion::chunkserver::test
