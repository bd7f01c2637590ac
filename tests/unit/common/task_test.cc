#include <boost/asio/io_context.hpp>
#include <catch2/catch_test_macros.hpp>

#include "common/async.h"
#include "tests/support/helpers/run.h"

namespace gabion {
namespace {

using Witness = std::shared_ptr<int>;  // use_count() shows how many frames are alive

task<Witness> hand_back(Witness witness) { co_return witness; }

task<int> nested(int depth) { co_return depth == 0 ? 0 : 1 + co_await nested(depth - 1); }

task<void> wait_nested(Event& event, Witness witness, int depth) {
  if (depth == 0)
    co_await event.wait();
  else
    co_await wait_nested(event, witness, depth - 1);
  ++*witness;
}

task<Executor> own_executor() { co_return co_await asio::this_coro::executor; }

TEST_CASE("a task's frame ends when it has been awaited, replaced or dropped") {
  const Witness witness = std::make_shared<int>();
  task<Witness> work = hand_back(witness);
  work = hand_back(witness);
  CHECK(witness.use_count() == 2);
  const auto count_afterwards = [&]() -> task<long> {
    co_await std::move(work);
    co_return witness.use_count();
  };
  CHECK(test::run(count_afterwards()) == 1);
}

TEST_CASE("nested tasks do not use the thread's stack") { CHECK(test::run(nested(300'000)) == 300'000); }

TEST_CASE("a waiting task keeps its executor running, and is destroyed there if its handler is dropped") {
  asio::io_context io;
  const Witness witness = std::make_shared<int>();
  auto event = std::make_unique<Event>();
  start_task(io.get_executor(), wait_nested(*event, witness, 2), [&] { ++*witness; });
  io.poll();
  CHECK(!io.stopped());
  event.reset();
  CHECK(witness.use_count() == 4);
  io.poll();
  CHECK(io.stopped());
  CHECK(witness.use_count() == 1);
  CHECK(*witness == 0);
}

TEST_CASE("a task that never waits starts inside start_task, but completes after it") {
  std::string order;
  const auto inner = [&]() -> task<void> {
    order += "started ";
    co_return;
  };
  const auto outer = [&]() -> task<void> {
    start_task(co_await own_executor(), inner(), [&] { order += "completed"; });
    co_await nested(1);
    order += "returned ";
  };
  test::run(outer());
  CHECK(order == "started returned completed");
}

TEST_CASE("run_on changes the executor for the awaited task alone") {
  asio::io_context home, other;
  std::vector<Executor> seen;
  const auto visit = [&]() -> task<void> {
    seen.push_back(co_await run_on(other.get_executor(), own_executor()));
    seen.push_back(co_await own_executor());
  };
  start_task(home.get_executor(), visit(), [] {});
  home.poll();
  other.run();
  CHECK(seen.empty());
  home.run();
  CHECK((seen == std::vector<Executor>{other.get_executor(), home.get_executor()}));
}

}  // namespace
}  // namespace gabion
