#include "gateway/http/rounds.h"

#include <catch2/catch_test_macros.hpp>
#include <list>

#include "common/async.h"
#include "tests/unit/http/session_fixture.h"

namespace gabion::test {
namespace {

task<void> begin_in_turn(Rounds& rounds, Rounds::Party party, int number, std::vector<int>& begun) {
  Rounds::Visit visit(rounds, party);
  co_await visit.wait();
  begun.push_back(number);
}

// Requests that stay under way.
struct Crowd {
  Crowd(Rounds& rounds, Rounds::Party party, std::size_t count) {
    while (visits.size() < count) visits.emplace_back(rounds, party);
  }
  std::list<Rounds::Visit> visits;
};

Duration time_to_begin(sim::SimWorld& world, Rounds& rounds, Rounds::Party party) {
  const TimePoint came = world.clock().now();
  Rounds::Visit visit(rounds, party);
  world.run(visit.wait());
  return world.clock().now() - came;
}

}  // namespace

TEST_CASE("a request that comes behind a flood of another tenant begins behind one of it") {
  asio::io_context thread;
  RealClock clock;
  Rounds rounds(clock);
  std::vector<int> begun;
  for (int number = 0; number <= 100; ++number) {
    start_task(thread.get_executor(), begin_in_turn(rounds, number < 100 ? 1 : 2, number, begun), [] {});
  }
  thread.run();
  REQUIRE(begun.size() == 101);
  CHECK((begun[0] == 100 || begun[1] == 100));
  CHECK(std::is_sorted(begun.begin() + 2, begun.end()));
}

TEST_CASE("a tenant with many requests begins none while a young one of a tenant with few is under way") {
  sim::SimWorld world(1);
  Rounds rounds(world.clock());
  const Crowd flood(rounds, 1, Rounds::kFew);
  std::optional<Crowd> other;
  SECTION("until it is no longer young") {
    other.emplace(rounds, 2, 1);
    const Duration waited = time_to_begin(world, rounds, 1);
    CHECK((waited >= Rounds::kRightOfWay && waited < Rounds::kRightOfWay + 1ms));
  }
  SECTION("until it is over") {
    other.emplace(rounds, 2, 1);
    world.at(world.now_ns() + 1'000'000, [&] { other.reset(); });
    const Duration waited = time_to_begin(world, rounds, 1);
    CHECK((waited >= 1ms && waited < 2ms));
  }
  SECTION("who has few does not wait") { CHECK(time_to_begin(world, rounds, 2) < 1ms); }
  SECTION("nobody waits for who is not known") {
    other.emplace(rounds, Rounds::kUnknown, 1);
    CHECK(time_to_begin(world, rounds, 1) < 1ms);
  }
  SECTION("nobody waits for himself, or for another who has many") {
    other.emplace(rounds, 2, Rounds::kFew + 1);
    CHECK(time_to_begin(world, rounds, 1) < 1ms);
  }
}

TEST_CASE("a large body waits for a small request of another tenant, though its own has no other") {
  sim::SimWorld world(1);
  Rounds rounds(world.clock());
  const TimePoint start = world.clock().now();
  const Crowd other(rounds, 2, 1);
  Rounds::Visit upload(rounds, 1);
  for (std::size_t piece = 0; piece < Rounds::kLarge; ++piece) world.run(upload.wait());
  CHECK(world.clock().now() - start < 1ms);
  world.run(upload.wait());
  CHECK(world.clock().now() - start >= Rounds::kRightOfWay);
}

TEST_CASE("a tenant with many requests has half of the time, however many others have the right of way") {
  sim::SimWorld world(1);
  Rounds rounds(world.clock());
  const Crowd flood(rounds, 1, Rounds::kFew);
  const TimePoint start = world.clock().now();
  for (int request = 0; request < 1000; ++request) {
    const Crowd other(rounds, 2, 1);
    time_to_begin(world, rounds, 1);
    world.run(world.clock().sleep(1ms));
  }
  const Duration took = world.clock().now() - start;
  CHECK((took > 1900ms && took < 2500ms));
}

TEST_CASE("the requests of a session take part in the rounds of its thread while that is shared") {
  SessionFixture s;
  Rounds& rounds = s.host.rounds();
  rounds.served(1, s.world.clock().now());
  rounds.served(2, s.world.clock().now());
  const Crowd flood(rounds, Rounds::kUnknown, Rounds::kFew);
  const Crowd other(rounds, 2, 1);
  s.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  s.pass(Rounds::kRightOfWay / 2);
  CHECK(s.handler.heads.empty());
  s.pass(Rounds::kRightOfWay);
  CHECK(s.handler.heads.size() == 1);
}

TEST_CASE("a stray request without credentials does not make a thread shared, and a flood of them does") {
  RealClock clock;
  Rounds rounds(clock);
  TimePoint now;
  for (int second = 0; second < 60; ++second, now += 1s) {
    rounds.served(1, now);
    rounds.refused_unknown(now);
    CHECK(!rounds.is_shared(now));
  }
  for (std::size_t i = 0; i < Rounds::kStrayMax; ++i) rounds.refused_unknown(now);
  CHECK(rounds.is_shared(now));
}

TEST_CASE("a thread counts as shared for a while after it has served another tenant") {
  RealClock clock;
  Rounds rounds(clock);
  const TimePoint now;
  rounds.served(1, now);
  rounds.served(1, now);
  CHECK(!rounds.is_shared(now));
  rounds.served(2, now);
  CHECK(rounds.is_shared(now));
  CHECK(!rounds.is_shared(now + Sharing::kLasts));
}

}  // namespace gabion::test
