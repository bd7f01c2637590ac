#include "gateway/http/rounds.h"

#include <catch2/catch_test_macros.hpp>

namespace gabion::gateway::http {
namespace {

task<void> begin_in_turn(Rounds& rounds, Rounds::Party party, int number, std::vector<int>& begun) {
  co_await rounds.wait(party);
  begun.push_back(number);
}

}  // namespace

TEST_CASE("a request that comes behind a flood of another tenant begins behind one of it") {
  asio::io_context thread;
  Rounds rounds;
  std::vector<int> begun;
  for (int number = 0; number <= 100; ++number) {
    asio::co_spawn(thread, begin_in_turn(rounds, number < 100 ? 1 : 2, number, begun), [](std::exception_ptr) {});
  }
  thread.run();
  REQUIRE(begun.size() == 101);
  CHECK(begun[1] == 100);
  CHECK(std::is_sorted(begun.begin() + 2, begun.end()));
}

TEST_CASE("a thread counts as shared for a while after it has served another tenant") {
  Rounds rounds;
  const TimePoint now;
  rounds.served(1, now);
  rounds.served(1, now);
  CHECK(!rounds.is_shared(now));
  rounds.served(2, now);
  CHECK(rounds.is_shared(now));
  CHECK(!rounds.is_shared(now + Rounds::kShared));
}

}  // namespace gabion::gateway::http
