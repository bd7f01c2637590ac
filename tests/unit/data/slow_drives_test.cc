// How often large transfers wait for drives that seek or are far away, and how much hedging may cost. Time is simulated.
#include <catch2/catch_test_macros.hpp>

#include "tests/support/sim/data_world.h"

namespace gabion::test {
namespace {

constexpr Duration kDriveLatency = std::chrono::milliseconds(20);

struct SlowWorld : DataWorld {
  explicit SlowWorld(std::size_t budget = 512 * MiB) : DataWorld({.memory = budget}) {
    set_latency(kDriveLatency);
    id = put("key", content);
  }
  void set_latency(Duration latency) {
    for (auto& drive : drives) drive->faults.delay_min = drive->faults.delay_max = latency;
  }
  std::int64_t waits_of(const std::function<bool()>& transfer) {
    const TimePoint began = world.clock().now();
    REQUIRE(transfer());
    return (world.clock().now() - began) / kDriveLatency;
  }
  bool download() { return read(id).value() == content; }

  const std::string content = std::string(8 * gateway::data::kBlockBytes, 'x');
  metadata::ManifestId id = 0;
};

}  // namespace

TEST_CASE("eight blocks are written in two waits and read in four") {
  SlowWorld w;
  CHECK(w.waits_of([&] { return w.write(w.content).has_value(); }) <= 2);
  CHECK(w.waits_of([&] { return w.download(); }) <= 4);
  CHECK(w.store.core().metrics.fetches.value() == 33);
  CHECK(w.download());
  CHECK(w.store.core().metrics.fetches.value() == 33 + 32);  // whole shards from the start, once the latency is known
  CHECK(w.memory.used_max() <= 90 * MiB);
}

TEST_CASE("with little memory a transfer keeps to its usual buffers") {
  SlowWorld w(64 * MiB);
  CHECK(w.download());
  CHECK(w.memory.used_max() <= 32 * MiB);
}

TEST_CASE("when all drives become slow, few reads are hedged") {
  SlowWorld w;
  CHECK(w.download());
  w.set_latency(15 * kDriveLatency);
  CHECK(w.download());
  w.settle();
  CHECK(w.store.core().metrics.hedges.value() <= gateway::data::ReadTiming::kHedgesSaved + 1);
}

TEST_CASE("a silent drive is hedged without a budget, until it answers") {
  using gateway::data::ReadTiming;
  ReadTiming timing(kDriveLatency, std::chrono::seconds(1));
  const DriveId drive;
  const TimePoint start, later = start + 15 * kDriveLatency;
  for (int i = 0; i < ReadTiming::kHedgesSaved; ++i) CHECK(timing.take_hedge(drive, MiB, start, start));
  CHECK_FALSE(timing.take_hedge(drive, MiB, start, start));
  CHECK(timing.take_hedge(drive, MiB, later, later));
  timing.learn(drive, MiB, kDriveLatency);
  CHECK_FALSE(timing.take_hedge(drive, MiB, later, later));
  for (int i = 0; i < ReadTiming::kReadsPerHedge; ++i) timing.learn(drive, MiB, kDriveLatency);
  CHECK(timing.take_hedge(drive, MiB, later, later));
}

TEST_CASE("a drive that was late is used again in the same download") {
  SlowWorld w(64 * MiB);
  auto& drive = w.home_drive(w.block(w.id).id, 0);
  drive.faults.hang = true;
  w.world.at(w.world.now_ns() + 230'000'000, [&drive] { drive.release(); });
  CHECK(w.download());
  CHECK(w.store.core().metrics.hedges.value() > 0);
  CHECK(w.store.core().metrics.reconstructions.value() <= 3);
}

}  // namespace gabion::test
