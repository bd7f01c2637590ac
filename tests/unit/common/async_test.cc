#include <catch2/catch_test_macros.hpp>

#include <boost/asio/thread_pool.hpp>
#include <future>
#include <thread>

#include "common/async.h"
#include "common/disk/drive_calls.h"
#include "common/stop_flag.h"
#include "tests/support/helpers/run.h"
#include "tests/support/sim/sim.h"

namespace gabion {
namespace {

task<int> delayed(Clock& clock, int value) {
  co_await clock.sleep(std::chrono::milliseconds(10 - value));
  co_return value;
}

task<std::vector<int>> gather_some(Clock& clock) {
  std::vector<task<int>> tasks;
  for (int i = 0; i < 5; ++i) tasks.push_back(delayed(clock, i));
  co_return co_await gather(std::move(tasks));
}

TEST_CASE("a pause of a StopFlag ends at its time, or at once when the flag is woken or set") {
  sim::SimWorld world(1);
  StopFlag flag;
  const auto slept = [&] {
    const TimePoint began = world.clock().now();
    world.run(flag.sleep(world.clock(), std::chrono::seconds(10)));
    return world.clock().now() - began;
  };
  flag.wake();
  CHECK(slept() == Duration::zero());
  CHECK(slept() == std::chrono::seconds(10));
  world.at(world.now_ns() + 7, [&] { flag.set(); });
  CHECK(slept() == Duration(7));
  CHECK(slept() == Duration::zero());
}

TEST_CASE("gather returns the values in the order given, whatever order they finish in") {
  sim::SimWorld world(1);
  CHECK(world.run(gather_some(world.clock())) == std::vector<int>{0, 1, 2, 3, 4});
  CHECK(world.now_ns() == 10'000'000);
}

task<std::pair<std::thread::id, std::thread::id>> hop(Executor pool) {
  const auto elsewhere = co_await offload(pool, [] { return std::this_thread::get_id(); });
  co_return std::pair(elsewhere, std::this_thread::get_id());
}

TEST_CASE("offload runs elsewhere and resumes at home") {
  asio::io_context io(1);  // outlives the pool, whose thread posts to it
  asio::thread_pool pool(1);
  std::optional<std::pair<std::thread::id, std::thread::id>> ids;
  start_task(io.get_executor(), hop(pool.get_executor()),
             [&](std::pair<std::thread::id, std::thread::id> got) { ids = got; });
  io.run();
  REQUIRE(ids);
  CHECK(ids->first != std::this_thread::get_id());
  CHECK(ids->second == std::this_thread::get_id());
}

task<void> wait_then_count(Event& event, int& count) {
  co_await event.wait();
  ++count;
}

task<void> close_gate(Gate& gate, bool& closed) {
  co_await gate.close();
  closed = true;
}

TEST_CASE("a gate closes only when its tasks have left, and lets none in afterwards") {
  sim::SimWorld world(1);
  Gate gate;
  Event event;
  int count = 0;
  bool closed = false;
  REQUIRE(spawn(world.executor(), gate, "waiter", wait_then_count(event, count)));
  start_task(world.executor(), close_gate(gate, closed), [] {});
  while (world.step()) {
  }
  CHECK_FALSE(closed);
  CHECK_FALSE(spawn(world.executor(), gate, "late", wait_then_count(event, count)));
  event.set();
  while (world.step()) {
  }
  CHECK(closed);
  CHECK(count == 1);
}

TEST_CASE("a drive that hangs keeps nobody any more once it is given up") {
  RealClock clock;
  DriveCalls calls(clock);
  asio::thread_pool drive(1);
  std::promise<void> end;
  const auto hang = [ended = end.get_future().share()] {
    ended.wait();
    return Result<int>(1);
  };
  CHECK(calls.wait(drive.get_executor(), [] { return Result<int>(7); }).value() == 7);
  auto first = std::async(std::launch::async, [&] { return calls.wait(drive.get_executor(), hang); });
  while (!calls.overdue(Duration(0))) std::this_thread::yield();
  auto second = std::async(std::launch::async, [&] { return calls.wait(drive.get_executor(), hang); });
  CHECK_FALSE(calls.overdue(std::chrono::hours(1)));
  calls.give_up(Error(Errc::unavailable, "it hangs"));
  CHECK(first.get().error().message == "it hangs");
  CHECK(second.get().error().message == "it hangs");
  CHECK_FALSE(calls.overdue(Duration(0)));
  CHECK_FALSE(calls.wait(drive.get_executor(), hang).has_value());
  end.set_value();
  drive.join();
}

}  // namespace
}  // namespace gabion
