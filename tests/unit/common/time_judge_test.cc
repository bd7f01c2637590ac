#include "common/time_judge.h"

#include <catch2/catch_test_macros.hpp>

namespace gabion {
namespace {

constexpr std::int64_t kJudgedHour = TimeJudge::kDay / 24;

struct JudgedClock {
  JudgedClock() { judge.restore({reading.wall, reading.wall, 0}, reading); }
  void step(std::int64_t hours) {
    reading.wall += static_cast<WallMicros>(hours * kJudgedHour);
    judge.observe(reading);
  }
  void run(int hours) {
    for (int i = 0; i < hours; ++i) {
      reading.now += std::chrono::hours(1);
      step(1);
    }
  }
  void restart(std::int64_t hours_off) {
    const TimeJudge::Memory memory = judge.memory(reading);
    reading = {reading.wall + static_cast<WallMicros>(hours_off * kJudgedHour), TimePoint()};
    judge.restore(memory, reading);
  }
  std::int64_t hours_doubted() const { return static_cast<std::int64_t>(reading.wall - judge.believed(reading)) / kJudgedHour; }

  TimeJudge::Reading reading{1'800'000'000'000'000, TimePoint(std::chrono::hours(5))};
  TimeJudge judge;
};

}  // namespace

TEST_CASE("a jump of the wall clock is believed after it has lasted for a day") {
  JudgedClock clock;
  clock.run(20);
  clock.step(7200);
  clock.run(23);
  CHECK(clock.hours_doubted() == 7200);
  SECTION("it lasts") { clock.run(1); }
  SECTION("it is corrected") { clock.step(-7200); }
  CHECK(clock.hours_doubted() == 0);
  CHECK(clock.judge.jump(clock.reading) == 0);
}

TEST_CASE("a second jump does not inherit the time for which the first has lasted") {
  JudgedClock clock;
  clock.step(48);
  clock.run(23);
  clock.step(7200);
  clock.run(23);
  CHECK(clock.hours_doubted() == 7248);
}

TEST_CASE("steps of less than a day do not add up") {
  JudgedClock clock;
  clock.step(23);
  CHECK(clock.hours_doubted() == 0);
  for (int i = 0; i < 4; ++i) clock.step(23);
  CHECK(clock.hours_doubted() == 115);
}

TEST_CASE("a clock that went back is believed, and so is its correction") {
  JudgedClock clock;
  clock.step(-7200);
  CHECK(clock.judge.jump(clock.reading) == -7200 * kJudgedHour);
  CHECK(clock.hours_doubted() == 0);
  clock.restart(0);
  clock.step(7200);
  CHECK(clock.judge.jump(clock.reading) == 0);
}

TEST_CASE("a server that runs for some hours a day catches up after a holiday") {
  JudgedClock clock;
  clock.restart(16);
  CHECK(clock.hours_doubted() == 0);
  clock.restart(720);
  for (int day = 0; day < 3; ++day) {
    CHECK(clock.hours_doubted() >= 720);
    clock.run(8);
    clock.restart(16);
  }
  CHECK(clock.hours_doubted() == 0);
}

TEST_CASE("no time has passed before the judge has its memory") {
  JudgedClock clock;
  clock.judge.doubt();
  CHECK(clock.judge.believed(clock.reading) == 0);
}

TEST_CASE("a clock stays known to be behind, for days and across restarts") {
  for (const std::int64_t hours : {2, 7200}) {
    JudgedClock clock;
    clock.step(-hours);
    clock.run(100);
    clock.restart(0);
    CHECK(clock.judge.behind(clock.reading) == static_cast<WallMicros>(hours * kJudgedHour));
    clock.step(hours);
    CHECK(clock.judge.behind(clock.reading) == 0);
  }
}

}  // namespace gabion
