// The periodic work that goes by the calendar.
#include <catch2/catch_test_macros.hpp>

#include "common/calendar.h"
#include "maintenance/health/time_keeper.h"
#include "server/storage/price_recorder.h"
#include "tests/support/fakes/memory_data.h"
#include "tests/support/fakes/memory_metadata.h"
#include "tests/support/sim/sim.h"

namespace gabion::serve {

TEST_CASE("the price list is recorded at the start, and again in the next month") {
  sim::SimWorld world(1);
  test::MemoryMetadata metadata(world.clock());
  test::MemoryData data(metadata);
  gateway::usage::Books books(metadata, data, "$usage");
  gateway::billing::Prices prices;
  prices.text = "the list";
  PriceRecorder recorder(prices, books, world.clock());
  const auto pages_after_a_while = [&] {
    world.run_for(std::chrono::seconds(5));
    return world.run(books.list({}, "prices/", "prices0")).value().size();
  };
  recorder.start(world.executor());
  CHECK(pages_after_a_while() == 2);  // the first list of all, and this month's
  const WallMicros now = world.clock().wall();
  world.clock().jump_wall(static_cast<std::int64_t>(beginning_of_next_month(now) - now));
  CHECK(pages_after_a_while() == 3);
  world.run(recorder.stop());
}

TEST_CASE("the time watch tells when a clock that had jumped is set right") {
  constexpr std::int64_t kYear = std::int64_t{365} * 86'400'000'000;
  sim::SimWorld world(1);
  SteeredClock clock(world.clock());
  test::MemoryMetadata metadata(clock);
  gateway::data::TimeKeeper keeper(metadata, clock);
  REQUIRE(world.run(keeper.load({})));
  int corrections = 0;
  gateway::data::TimeWatch watch(keeper, [] { return true; }, [&] { ++corrections; });
  watch.start(world.executor());
  for (const std::int64_t jump : {std::int64_t{0}, kYear, -kYear}) {
    CHECK(corrections == 0);
    world.clock().jump_wall(jump);
    world.run_for(std::chrono::seconds(10));
  }
  CHECK(corrections == 1);
  world.run(watch.stop());
}

}  // namespace gabion::serve
