// Bandwidth limits, and how the sync client learns that the server is away.
#include "client/sync/remote/traffic.h"

#include <catch2/catch_test_macros.hpp>

#include "client/sync/remote/caller.h"
#include "client/sync/remote/quota_holds.h"

namespace gabion::sync::remote {
namespace {

using namespace std::chrono_literals;

struct ManualClock final : Clock {
  TimePoint now() const override { return time; }
  WallMicros wall() const override { return 0; }
  task<void> sleep(Duration /*duration*/) override { co_return; }
  TimePoint time = TimePoint(1h);
};

TEST_CASE("a limit spreads the bytes of its direction, and a change ends the wait") {
  ManualClock clock;
  Traffic traffic(clock);
  const TimePoint began = clock.time;
  const auto sleep = [&](Duration duration) {
    clock.time += duration;
    return true;
  };
  traffic.set_limit(Direction::up, 1000);
  for (int turn = 0; turn <= 100; ++turn) {
    traffic.await_turn(Direction::up, 100, sleep);
    traffic.await_turn(Direction::down, GiB, sleep);
  }
  CHECK(clock.time - began > 9900ms);
  CHECK(clock.time - began <= 10s);

  traffic.await_turn(Direction::up, MiB, sleep);
  traffic.await_turn(Direction::up, 1, [&](Duration duration) {
    traffic.set_limit(Direction::up, 0);
    return sleep(duration);
  });
  CHECK(clock.time - began < 11s);
}

TEST_CASE("the server is away only if it has answered nothing else, and only for a moment") {
  ManualClock clock;
  Reachability reachability(clock);
  const Error error(Errc::unavailable, "away");
  const TimePoint began = clock.time;
  clock.time += 1s;
  reachability.note_answer();
  clock.time += 1s;
  reachability.note_failure(began, error);
  CHECK(!reachability.outage());
  reachability.note_failure(clock.time, error);
  CHECK(reachability.outage());
  clock.time += 5s;
  CHECK(!reachability.outage());
}

TEST_CASE("an upload that exceeded the quota pauses for nine times as long as it ran") {
  ManualClock clock;
  QuotaHolds holds(clock);
  holds.add("node", clock.time - 10s);
  clock.time += 89s;
  CHECK(holds.holds("node"));
  CHECK(!holds.holds("other"));
  clock.time += 2s;
  CHECK(!holds.holds("node"));
}

}  // namespace
}  // namespace gabion::sync::remote
