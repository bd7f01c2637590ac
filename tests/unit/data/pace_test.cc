// The share of time that background work gets beside clients, how much is moved at once, and the time left.
#include "common/pace.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "gateway/data/layout.h"
#include "maintenance/repair/moving_blocks.h"
#include "maintenance/blocks/time_left.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {
namespace {

using gateway::data::kBlockBytes;
using gateway::data::MovingBlocks;
using gateway::data::Pace;
using gateway::data::TimeLeft;
using gateway::data::WorkAmount;
using namespace std::chrono_literals;

// A job that works in steps, and a client that is slower during a step.
class PacedWorld {
 public:
  PacedWorld() { spawn(world.executor(), gate_, "client", client()); }
  ~PacedWorld() {
    stopping_ = true;
    world.run(gate_.close());
  }
  // Starts the job after the client has run alone, and lets the share settle.
  void start(Pace::Work work) {
    world.run_for(5s);
    spawn(world.executor(), gate_, "job", job(work));
    world.run_for(10s);
  }
  double worked_share() {
    constexpr Duration kMeasured = 60s;
    const Duration before = worked_;
    world.run_for(kMeasured);
    return std::chrono::duration<double>(worked_ - before) / kMeasured;
  }

  sim::SimWorld world{1};
  Pace pace{world.clock()};
  Pace::Access access = Pace::Access::read;
  Duration step = 20ms, every = 10ms, alone = 5ms, beside_work = 25ms;
  bool has_client = true;

 private:
  task<void> job(Pace::Work work) {
    while (!stopping_) {
      co_await pace.take(0, work);
      working_ = true;
      co_await world.clock().sleep(step);
      working_ = false;
      worked_ += step;
    }
  }
  task<void> client() {
    while (!stopping_) {
      const Duration latency = working_ ? beside_work : alone;
      co_await world.clock().sleep(latency);
      if (has_client) pace.note_client(access, latency);
      co_await world.clock().sleep(every);
    }
  }

  Gate gate_;
  Duration worked_{};
  bool stopping_ = false, working_ = false;
};

}  // namespace

TEST_CASE("work that delays clients gets its guaranteed share, and little more") {
  PacedWorld w;
  w.step = GENERATE(Duration(2ms), Duration(130ms));
  w.access = GENERATE(Pace::Access::read, Pace::Access::write);
  const bool is_urgent = GENERATE(false, true);
  w.start(is_urgent ? Pace::Work::urgent : Pace::Work::routine);
  const double least = is_urgent ? Pace::kUrgentShareMin : Pace::kRoutineShareMin, share = w.worked_share();
  CHECK(share >= least - 0.01);
  CHECK(share < least + 0.15);
}

TEST_CASE("work takes all the time while clients do not suffer") {
  PacedWorld w;
  w.step = GENERATE(Duration(2ms), Duration(130ms));
  SECTION("there are none") { w.has_client = false; }
  SECTION("they are hardly slower") { w.beside_work = 6ms; }
  SECTION("one read a second is slower") { w.every = 1s; }
  SECTION("the operator has chosen speed") { w.pace.set_rate(Pace::kFullSpeed); }
  w.start(Pace::Work::routine);
  CHECK(w.worked_share() > 0.99);
}

TEST_CASE("the share returns when the cause ends") {
  PacedWorld w;
  w.start(Pace::Work::routine);
  REQUIRE(w.worked_share() < 0.4);
  SECTION("the clients leave") { w.has_client = false; }
  SECTION("they are as slow without the work") { w.alone = w.beside_work; }
  w.world.run_for(30s);
  CHECK(w.worked_share() > 0.99);
}

TEST_CASE("a wrong wall clock does not change the share") {
  PacedWorld w;
  w.start(Pace::Work::urgent);
  w.world.clock().jump_wall(GENERATE(-86'400'300'000, 86'400'300'000));
  CHECK(w.worked_share() > Pace::kUrgentShareMin - 0.02);
}

TEST_CASE("many small blocks are moved at once, but few large ones") {
  sim::SimWorld world(1);
  const Pace pace(world.clock());
  MovingBlocks moving(pace, 512 * MiB);
  const std::size_t bytes = GENERATE(kBlockBytes, kBlockBytes / 10);
  unsigned at_once = 0, most = 0;
  const auto move_one = [&]() -> task<void> {
    const MovingBlocks::Slot slot = co_await moving.enter(bytes);
    most = std::max(most, ++at_once);
    co_await world.clock().sleep(10ms);
    --at_once;
  };
  std::vector<task<void>> moves;
  std::generate_n(std::back_inserter(moves), 100, move_one);
  world.run(run_together(std::move(moves)));
  CHECK(most == (bytes == kBlockBytes ? 4 : 40));
}

TEST_CASE("the time left is right within a factor of two, in any order of small and large blocks") {
  struct Drives {
    double seconds_per_block, bytes_per_second;
    std::uint64_t limit;
  };
  const Drives drives =
      GENERATE(Drives{0.0008, 400e6, 0}, Drives{0.0003, 1e9, 0}, Drives{0.0003, 400e6, 0}, Drives{0, 10e6, 10'000'000});
  std::vector<std::uint64_t> sizes(200'000, 9 * KiB);
  sizes.insert(GENERATE(false, true) ? sizes.begin() : sizes.end(), 10'000, kBlockBytes);
  const auto cost = [&](WorkAmount amount) {
    return static_cast<double>(amount.blocks) * drives.seconds_per_block +
           static_cast<double>(amount.bytes) / drives.bytes_per_second;
  };
  WorkAmount total{sizes.size(), 0}, done;
  for (const std::uint64_t size : sizes) total.bytes += size;
  TimeLeft meter;
  for (int second = 1; second < 0.95 * cost(total); ++second) {
    while (cost(done) < second) done.bytes += sizes[done.blocks++];
    const auto left = meter.seconds(TimePoint(second * 1s), done, total, drives.limit);
    if (second < 10) continue;
    REQUIRE(left.has_value());
    const double ratio = static_cast<double>(left.value_or(0)) / (cost(total) - second);
    REQUIRE((ratio > 0.5 && ratio < 2));
  }
}

TEST_CASE("the time left follows a change of speed, a stall and a new beginning") {
  TimeLeft meter;
  TimePoint now;
  WorkAmount done;
  const auto run = [&](int seconds, std::uint64_t blocks_per_second) {
    std::optional<std::uint64_t> left;
    for (int i = 0; i < seconds; ++i) {
      done.blocks += blocks_per_second;
      left = meter.seconds(now += 1s, done, {1'000'000}, 0);
    }
    return left.value_or(0);
  };
  CHECK(run(1000, 100) / 100 == 90);
  CHECK(run(500, 10) / 1000 == 89);
  CHECK(run(5000, 0) > 1'000'000);
  done = {};
  CHECK(run(1, 0) == 0);
  CHECK(run(100, 1000) / 10 == 90);
}

}  // namespace gabion::test
