#include "gateway/objects/serving/limited_exchange.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fakes/fake_exchange.h"
#include "tests/support/helpers/run.h"

namespace gabion::test {
namespace {

struct RoundsCounted final : gateway::http::RelayedExchange {
  using RelayedExchange::RelayedExchange;
  task<void> wait_for_round() override {
    ++rounds;
    co_return;
  }
  int rounds = 0;
};

}  // namespace

TEST_CASE("large pieces of bodies wait for a round of the thread, small ones do not") {
  const std::string large(64 * KiB, 'x');
  FakeExchange connection(gateway::http::RequestHead(), {"small", large});
  RoundsCounted counted(connection);
  gateway::limits::Permit permit(nullptr);
  gateway::objects::LimitedExchange limited(counted, permit);
  REQUIRE(run(limited.read_body()).has_value());
  CHECK(counted.rounds == 0);
  REQUIRE(run(limited.read_body()).has_value());
  CHECK(counted.rounds == 1);
  REQUIRE(run(limited.begin(200, large.size())).has_value());
  REQUIRE(run(limited.write(Bytes::unowned(as_bytes(large)))).has_value());
  CHECK(counted.rounds == 2);
}

}  // namespace gabion::test
