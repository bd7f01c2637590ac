// At the deadline, small dead records are overwritten where they stand. Their neighbours are neither copied nor harmed.
#include <catch2/generators/catch_generators.hpp>

#include "common/log.h"
#include "tests/unit/chunkserver/drive_world.h"

namespace gabion::chunkserver::test {
namespace {

constexpr std::uint64_t kErasableShards = 400;
constexpr std::size_t kErasableBytes = 30'001;

DriveOptions erasing_options() {
  DriveOptions options = small_options();
  options.segment_bytes = 32 * MiB;
  options.erase_within = std::chrono::hours(8);
  return options;
}

struct EraseWorld : World {
  EraseWorld() : World(erasing_options()) {
    log::set_level(log::Level::error);
    for (std::uint64_t i = 0; i < kErasableShards; ++i) REQUIRE(put(i, content(i)).has_value());
  }
  static std::string content(std::uint64_t number) { return fmt::format("<{}>", number).append(kErasableBytes, 'x'); }
  void remove_every(std::uint64_t step) {
    for (std::uint64_t i = 1; i < kErasableShards; i += step) {
      REQUIRE(remove(i).has_value());
      removed.insert(i);
    }
  }
  void pass_deadline() {
    world.run_for(std::chrono::hours(7));
    for (int i = 0; compact(); ++i) REQUIRE(i < 10);
  }
  void check_erased() {
    std::size_t filler = 0;
    for (const auto& [name, bytes] : drive.copy()) filler += static_cast<std::size_t>(std::ranges::count(bytes, 'x'));
    CHECK(filler / kErasableBytes == kErasableShards - removed.size());
    CHECK(status().garbage_since == 0);
    for (std::uint64_t i = 0; i < kErasableShards; ++i) {
      const auto bytes = read(i);
      REQUIRE((removed.contains(i) ? !bytes && bytes.error().code == Errc::not_found : bytes && bytes->text() == content(i)));
    }
    DriveCheck check = store().begin_check();
    while (!check.is_done()) check = world.run(store().continue_check({}, check, MiB)).value();
    CHECK(check.damaged.empty());
  }

  std::set<std::uint64_t> removed;
};

}  // namespace

TEST_CASE("erasing writes what was removed, once, whatever becomes of the index") {
  EraseWorld w;
  w.remove_every(GENERATE(200, 7));
  const bool loses_index = GENERATE(false, true);
  for (int round = 0; round < 2; ++round) {
    if (loses_index) w.drive.index.damage();
    w.crash(sim::Crash::drop_all);
    w.pass_deadline();
    w.check_erased();
  }
  CHECK(w.drive.metrics.compacted_bytes.value() == 0);
  CHECK(w.drive.metrics.erased_bytes.value() / kErasableBytes == w.removed.size());
  CHECK(w.status().garbage_bytes >= w.removed.size() * kErasableBytes);
}

TEST_CASE("erased garbage counts towards the compaction of its segment") {
  EraseWorld w;
  w.remove_every(3);
  w.pass_deadline();
  REQUIRE(w.drive.metrics.compacted_bytes.value() == 0);
  w.remove_every(2);
  CHECK(w.compact());
  CHECK(w.status().segment_bytes < kErasableShards / 2 * kErasableBytes);
}

TEST_CASE("a segment whose garbage cannot be found is copied at the deadline") {
  EraseWorld w;
  const IndexEntry entry = w.drive.index.find(key_of(1), ReadMode::wait).value().value_or(IndexEntry());
  w.remove_every(200);
  REQUIRE(w.drive.disk.flip_bit(w.segment(0), entry.offset + 9, 0));
  w.pass_deadline();
  w.check_erased();
  CHECK(w.drive.metrics.compacted_segments.value() == 1);
}

TEST_CASE("compaction waits for the pace before it changes anything") {
  EraseWorld w;
  w.remove_every(GENERATE(200, 2));
  w.world.run_for(std::chrono::hours(7));
  w.drive.options.pace = [&w](bool) { return w.world.clock().sleep(std::chrono::minutes(1)); };
  w.reopen();
  const TimePoint began = w.world.clock().now();
  CHECK(w.compact());
  CHECK(w.world.clock().now() - began >= std::chrono::minutes(3));
}

TEST_CASE("coarsened extents keep their largest gaps") {
  Extents extents;
  for (const std::uint64_t from : {0, 12, 50, 61, 200}) extents.add(from, from + 10);
  extents.coarsen(3);
  CHECK(extents.all() == std::vector<Extent>{{0, 22}, {50, 71}, {200, 210}});
  extents.remove_before(60);
  CHECK(extents.all() == std::vector<Extent>{{60, 71}, {200, 210}});
}

}  // namespace gabion::chunkserver::test
