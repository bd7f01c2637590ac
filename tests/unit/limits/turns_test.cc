// Turns in a simulated gateway: what a flood of one tenant does to another's requests.
#include <catch2/catch_test_macros.hpp>

#include <algorithm>

#include "gateway/limits/token_bucket.h"
#include "gateway/limits/turns.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {
namespace {

using gateway::limits::TokenBucket;
using gateway::limits::Turns;
using namespace std::chrono_literals;

constexpr std::uint32_t kQuiet = 1, kFlood = 2;

// Two threads, each of which does one thing after the other, and drives that take their time but any number at once.
class Machine {
 public:
  explicit Machine(Clock& clock) : clock_(clock) {}
  task<void> compute() {
    TimePoint& free = *std::min_element(std::begin(free_), std::end(free_));
    free = std::max(free, clock_.now()) + 1ms;
    co_await clock_.sleep(free - clock_.now());
  }
  task<void> request() {
    co_await compute();
    co_await clock_.sleep(40ms);
    co_await compute();
  }

 private:
  Clock& clock_;
  TimePoint free_[2] = {};
};

struct Gateway {
  explicit Gateway(bool with_turns) : fair(with_turns) {}

  task<void> client(std::uint32_t tenant, Duration pause, std::vector<Duration>* took) {
    while (!over) {
      const TimePoint start = world.clock().now();
      Context ctx;
      ctx.tenant = tenant;
      {
        Turns::Turn turn;
        if (fair) turn = *co_await turns.take(ctx);
        co_await machine.request();
      }
      if (took != nullptr) took->push_back(world.clock().now() - start);
      co_await world.clock().sleep(pause);
    }
  }
  // What 99 in 100 requests of the quiet tenant took, while the other one has so many clients.
  Duration p99(int flood) {
    std::vector<Duration> took;
    Gate gate;
    for (int i = 0; i < flood; ++i) spawn(world.executor(), gate, "flood", client(kFlood, Duration::zero(), nullptr));
    world.run_for(1s);
    spawn(world.executor(), gate, "quiet", client(kQuiet, 10ms, &took));
    world.run_for(1s);  // the flood that had the gateway alone passes
    took.clear();
    world.run_for(10s);
    over = true;
    world.run(gate.close());
    std::sort(took.begin(), took.end());
    REQUIRE(took.size() > 10);
    return took[took.size() * 99 / 100];
  }

  sim::SimWorld world{1};
  Machine machine{world.clock()};
  Turns turns{world.clock(), 2};
  const bool fair;
  bool over = false;
};

TEST_CASE("a flood of one tenant leaves another's p99 within twice its quiet value") {
  const Duration quiet = Gateway(true).p99(0);
  const Duration flooded = Gateway(true).p99(1000);
  const Duration without_turns = Gateway(false).p99(1000);
  INFO(quiet.count() / 1000 << " us quiet, " << flooded.count() / 1000 << " us flooded, " << without_turns.count() / 1000
                            << " us without turns");
  CHECK(flooded < 2 * quiet);
  CHECK(without_turns > 10 * quiet);
}

TEST_CASE("a tenant that is alone has all its requests worked on at once") {
  sim::SimWorld world(1);
  Turns turns(world.clock(), 1);
  Context ctx;
  ctx.tenant = kFlood;
  std::vector<Turns::Turn> held;
  for (int i = 0; i < 500; ++i) held.push_back(*world.run(turns.take(ctx)));
  CHECK(turns.under_way() == 500);
  CHECK(turns.waiting() == 0);
}

task<void> take_again_and_again(Turns& turns, Clock& clock, Context ctx, Duration each) {
  for (int i = 0; i < 100; ++i) {
    const auto turn = co_await turns.take(ctx);
    co_await clock.sleep(each);
  }
}

TEST_CASE("turns become fewer while the processors are busy, and more when they are not") {
  sim::SimWorld world(1);
  Turns turns(world.clock(), 2);
  Gate gate;
  Context ctx;
  ctx.tenant = kQuiet;
  (void)world.run(turns.take(ctx));
  ctx.tenant = kFlood;
  for (int i = 0; i < 50; ++i) spawn(world.executor(), gate, "flood", take_again_and_again(turns, world.clock(), ctx, 10ms));
  for (int i = 0; i < 20; ++i) turns.adjust(1);
  world.run_for(25ms);
  CHECK(turns.under_way() == 2);
  {
    ctx.tenant = kQuiet;
    std::vector<Turns::Turn> own;
    const TimePoint asked = world.clock().now();
    while (own.size() < 2 * Turns::kTogether / 4) own.push_back(*world.run(turns.take(ctx)));
    CHECK(world.clock().now() - asked < 1ms);  // the first few of another tenant are as many as ever
  }
  for (int i = 0; i < 20; ++i) turns.adjust(0.1);
  CHECK(turns.under_way() == 2 * Turns::kTogether);  // though none has ended meanwhile
  world.run(gate.close());
}

task<void> take_one(Turns& turns, Context ctx, bool& served) {
  const auto turn = co_await turns.take(ctx);
  served = turn.has_value();
}

TEST_CASE("long requests of one tenant leave another its part of the turns") {
  sim::SimWorld world(1);
  Turns turns(world.clock(), 1);
  Context flood, quiet;
  flood.tenant = kFlood;
  quiet.tenant = kQuiet;
  (void)world.run(turns.take(quiet));
  std::vector<Turns::Turn> held;
  for (std::size_t i = 0; i < Turns::kTogether; ++i) held.push_back(*world.run(turns.take(flood)));
  Gate gate;
  bool more = false;
  spawn(world.executor(), gate, "more of the flood", take_one(turns, flood, more));
  for (std::size_t i = 0; i < Turns::kTogether / 4; ++i) held.push_back(*world.run(turns.take(quiet)));
  CHECK(turns.waiting() == 1);
  CHECK(!more);
  held.clear();
  world.run(gate.close());
  CHECK(more);
}

TEST_CASE("a turn that rests takes none from others, and goes on without waiting") {
  sim::SimWorld world(1);
  Turns turns(world.clock(), 1);
  Context ctx;
  std::vector<Turns::Turn> held;
  for (std::uint32_t i = 0; i < Turns::kTogether; ++i) {
    ctx.tenant = kQuiet + i % 2;
    held.push_back(*world.run(turns.take(ctx)));
  }
  ctx.tenant = kFlood;
  Gate gate;
  bool served = false;
  spawn(world.executor(), gate, "one more", take_one(turns, ctx, served));
  world.run_for(1s);
  CHECK(!served);
  held.front().rest();
  world.run_for(1s);
  CHECK(served);
  held.front().go_on();
  CHECK(turns.under_way() == Turns::kTogether);
  held.front().go_on();
  CHECK(turns.under_way() == Turns::kTogether);
  held.clear();
  CHECK(turns.under_way() == 0);
  world.run(gate.close());
}

TEST_CASE("a token bucket gives a second's worth at once and the rate after that") {
  TokenBucket bucket;
  const TimePoint start(1h);
  int taken = 0;
  for (int i = 0; i < 100; ++i) taken += bucket.take(start, 10) ? 1 : 0;
  CHECK(taken == 10);
  for (int i = 1; i <= 100; ++i) taken += bucket.take(start + i * 50ms, 10) ? 1 : 0;
  CHECK(taken == 60);
  CHECK(!bucket.take(start, 10));  // a clock that is behind gives nothing
}

TEST_CASE("what is borrowed from a token bucket is waited for, by all who borrow") {
  TokenBucket bucket;
  const TimePoint start(1h);
  CHECK(bucket.borrow(start, 1000, 1000) == Duration::zero());
  CHECK(bucket.borrow(start, 1000, 500) == 500ms);
  CHECK(bucket.borrow(start, 1000, 500) == 1s);
  CHECK(bucket.borrow(start + 1s, 1000, 500) == 500ms);
}

}  // namespace
}  // namespace gabion::test
