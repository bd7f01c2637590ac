// Large dead records become holes: nothing is copied, nothing of them stays, and holes are not taken for damage.
#include <catch2/generators/catch_generators.hpp>

#include "common/log.h"
#include "tests/unit/chunkserver/drive_world.h"

namespace gabion::chunkserver::test {
namespace {

constexpr std::size_t kHoleShard = 600'000;

DriveOptions punching_options(bool frees_whole_extents) {
  DriveOptions options = small_options();
  options.frees_whole_extents = frees_whole_extents;
  options.segment_bytes = 32 * MiB;
  return options;
}

// Eight large shards, each followed by a small one. Every second large one is removed.
struct HoleWorld : World {
  explicit HoleWorld(bool frees_whole_extents = false) : World(punching_options(frees_whole_extents)) {
    log::set_level(log::Level::error);
    for (std::uint64_t i = 0; i < 8; ++i) {
      REQUIRE(put(i, std::string(kHoleShard, i % 2 == 0 ? 'x' : 'y')).has_value());
      REQUIRE(put(100 + i, "small").has_value());
    }
    for (std::uint64_t i = 0; i < 8; i += 2) REQUIRE(remove(i).has_value());
  }
  void compact_fully() {
    for (int i = 0; compact(); ++i) REQUIRE(i < 10);
  }
  bool has_removed_bytes() {
    return std::ranges::any_of(drive.copy(), [](const auto& file) { return file.second.find("xxxx") != std::string::npos; });
  }
  // A simulated disk does not give back the space of holes.
  std::uint64_t used() {
    const DiskSpace space = drive.disk.space().value();
    return space.total_bytes - space.available_bytes;
  }
  std::size_t damaged_segments() {
    DriveCheck check = store().begin_check();
    while (!check.is_done()) check = world.run(store().continue_check({}, check, MiB)).value();
    return check.damaged.size();
  }
  void overwrite(std::uint64_t offset, const std::string& text) {
    REQUIRE(drive.disk.open(segment(0), OpenMode::update).value()->write(offset, as_bytes(text)).has_value());
  }
};

}  // namespace

TEST_CASE("large shards are freed and erased without a copy, whatever becomes of the index") {
  HoleWorld w;
  if (GENERATE(false, true)) w.reopen();
  w.compact_fully();
  const int fate = GENERATE(0, 1, 2);
  if (fate == 1) w.drive.index.damage();
  if (fate != 0) w.crash(sim::Crash::drop_all);
  w.compact_fully();
  CHECK(w.drive.metrics.compacted_bytes.value() == 0);
  CHECK(w.status().segment_bytes < 4 * kHoleShard + 100 * KiB);
  CHECK(w.status().shards == 12);
  CHECK(w.status().garbage_since == 0);
  CHECK_FALSE(w.has_removed_bytes());
  CHECK(w.store().recovered().damaged_bytes == 0);
  CHECK(w.damaged_segments() == 0);
}

TEST_CASE("where holes take space, a segment is rewritten, also if an earlier run has punched them") {
  const bool is_punched_earlier = GENERATE(false, true);
  HoleWorld w(!is_punched_earlier);
  if (is_punched_earlier) {
    w.compact_fully();
    w.drive.options.frees_whole_extents = true;
    w.reopen();
  }
  CHECK(w.status().garbage_bytes >= 4 * kHoleShard);
  w.compact_fully();
  CHECK(w.used() < 4 * kHoleShard + 100 * KiB);
  CHECK(w.status().garbage_bytes == 0);
  for (std::uint64_t i = 1; i < 8; i += 2) CHECK(w.read(i).value().text() == std::string(kHoleShard, 'y'));
}

TEST_CASE("where holes take space, a few of them count as garbage, and are freed when it is due") {
  HoleWorld w(true);
  w.compact_fully();
  REQUIRE(w.remove(1).has_value());
  const std::uint64_t copied = w.drive.metrics.compacted_bytes.value();
  w.compact_fully();
  CHECK(w.drive.metrics.compacted_bytes.value() == copied);
  CHECK(w.status().garbage_bytes >= kHoleShard);
  w.world.run(w.world.clock().sleep(w.drive.options.erase_within));
  w.compact_fully();
  CHECK(w.used() < 3 * kHoleShard + 100 * KiB);
  CHECK(w.status().garbage_since == 0);
}

TEST_CASE("zeros in place of a live shard are damage, also next to a hole") {
  HoleWorld w;
  w.compact_fully();
  w.overwrite(w.drive.index.find(key_of(1), ReadMode::wait).value()->offset, std::string(record_bytes(kHoleShard), '\0'));
  CHECK(w.damaged_segments() == 1);
  CHECK(w.read(1).error().code == Errc::corrupt);
}

TEST_CASE("a small removed shard is still due for erasure after holes were punched") {
  HoleWorld w;
  REQUIRE(w.remove(100).has_value());
  w.compact_fully();
  CHECK(w.status().garbage_since != 0);
}

TEST_CASE("what a power cut has left of a hole is erased, even without the index") {
  HoleWorld w;
  w.overwrite(GENERATE(1, 5) * kPageBytes, std::string(kPageBytes, '\0'));
  w.drive.index.damage();
  w.crash(sim::Crash::keep_all);
  w.compact_fully();
  CHECK_FALSE(w.has_removed_bytes());
}

}  // namespace gabion::chunkserver::test
