// Downloads from drives of which only two are nearby. Time is simulated.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "tests/support/sim/data_world.h"

namespace gabion::test {
namespace {

constexpr Duration kFarTrip = std::chrono::milliseconds(20);

// The nearby drives have the last two shards of the first block, which are parity.
struct DistantWorld : DataWorld {
  explicit DistantWorld(erasure::Profile profile = {4, 2}, std::size_t size = 25 * MiB + 77, std::size_t budget = 512 * MiB)
      : DataWorld({.profile = profile, .memory = budget}), content(size, '\0') {
    for (std::size_t i = 0; i < size; i += 61) content[i] = static_cast<char>(world.rng().next());
    id = put("key", content);
    for (unsigned shard = 0; shard < profile.data; ++shard) {
      auto& faults = drive_of(shard).faults;
      faults.round_trip = faults.delay_min = faults.delay_max = kFarTrip;
    }
  }
  FakeShardStore& drive_of(unsigned shard) { return home_drive(block(id).id, shard); }
  bool download() { return read(id).value() == content; }
  std::uint64_t distant_bytes() const {
    std::uint64_t sum = 0;
    for (const auto& drive : drives) sum += drive->faults.round_trip == kFarTrip ? drive->calls.bytes_read : 0;
    return sum;
  }

  std::string content;
  metadata::ManifestId id = 0;
};

}  // namespace

TEST_CASE("a download takes from distant drives only what the nearby ones lack, in one round trip") {
  const unsigned data = GENERATE(2u, 3u, 4u, 6u);
  DistantWorld w({data, 2});
  const TimePoint began = w.world.clock().now();
  CHECK(w.download());
  CHECK(w.world.clock().now() - began < 2 * kFarTrip);
  CHECK(w.distant_bytes() <= (w.content.size() + MiB) * (data - 2) / data);
  CHECK(w.store.core().metrics.reconstructions.value() == 0);  // which report trouble
  w.settle();
  CHECK(w.memory.used() == 0);
}

TEST_CASE("slow nearby drives are read once, and do not widen the read-ahead of a prefetched download") {
  DistantWorld w({4, 2}, 32 * MiB);
  for (auto& drive : w.drives) drive->faults.delay_min = drive->faults.delay_max = kFarTrip;
  CHECK(w.read(w.id, 1, 4 * MiB).has_value());  // teaches the latency
  for (auto& drive : w.drives) drive->calls = {};
  CHECK(w.download());
  std::uint64_t bytes = 0;
  for (const auto& drive : w.drives) bytes += drive->calls.bytes_read;
  CHECK(bytes < 33 * MiB);
  CHECK(w.memory.used_max() <= 56 * MiB);
}

TEST_CASE("a range takes no distant bytes from outside itself") {
  DistantWorld w;
  const std::size_t offset = GENERATE(0 * MiB, 7 * MiB + 5), length = GENERATE(2 * MiB, 10 * MiB);
  CHECK((w.read(w.id, offset, length).value() == w.content.substr(offset, length)));
  w.settle();
  CHECK(w.distant_bytes() <= length + 128 * KiB);
}

TEST_CASE("a download survives any fault of a prefetched shard or of nearby parity") {
  DistantWorld w({4, 2}, 10 * MiB);
  const unsigned shard = GENERATE(0u, 5u);
  FakeShardStore& drive = w.drive_of(shard);
  const auto key = DataWorld::key(w.block(w.id).id, shard);
  SECTION("lost") { drive.lose(key); }
  SECTION("corrupt") { drive.corrupt(key, 17); }
  SECTION("altered") { drive.tamper(key, 100); }
  SECTION("altered on the way") { drive.faults.changed_on_the_way = true; }
  SECTION("down") { drive.faults.down = true; }
  SECTION("hanging") { drive.faults.hang = true; }
  const TimePoint began = w.world.clock().now();
  CHECK(w.download());
  CHECK(w.world.clock().now() - began < std::chrono::seconds(2));
  drive.release();
  w.settle();
  CHECK(w.memory.used() == 0);
}

TEST_CASE("a download reports corrupt parity for repair, although it can do without it") {
  DistantWorld w({4, 2}, 10 * MiB);
  w.drive_of(5).corrupt(DataWorld::key(w.block(w.id).id, 5), 17);
  CHECK(w.download());
  w.settle();
  CHECK(w.store.core().repairs.take().size() == 1);
}

TEST_CASE("an abandoned download has prefetched within its share of the memory, and frees it") {
  DistantWorld w({4, 2}, 64 * MiB, 48 * MiB);
  auto reader = w.world.run(w.store.read(Context(), metadata::kRootGroup, w.id, w.metadata.at(w.id), 0, 64 * MiB)).value();
  CHECK(w.world.run(reader->next()).has_value());
  reader.reset();
  w.settle();
  CHECK(w.distant_bytes() > 8 * MiB);
  CHECK(w.distant_bytes() <= 16 * MiB);
  CHECK(w.memory.used() == 0);
  CHECK(w.download());
}

}  // namespace gabion::test
