// What is refused before anybody is known: each once, a flood in a few lines.
#include "gateway/audit/refusals.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fakes/fake_trail.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {

TEST_CASE("refusals that are alike are one record a second, and a flood of many kinds is few") {
  using gateway::audit::Event;
  sim::SimWorld world(1);
  FakeTrail trail;
  gateway::audit::Refusals refusals(trail, world.clock());
  refusals.start(world.executor());
  const auto note = [&](const std::string& source, const char* error) {
    Event event;
    event.type = "s3";
    event.source = source;
    event.error = error;
    event.status = 400;
    refusals.note(event);
  };
  note("192.0.2.7:1", "InvalidRequest");
  world.run_for(std::chrono::milliseconds(1100));
  REQUIRE(trail.kept.size() == 1);
  CHECK(trail.kept[0].source == "192.0.2.7:1");
  CHECK(trail.kept[0].count == 0);

  for (int i = 0; i < 1000; ++i) note("192.0.2.7:" + std::to_string(i), "SlowDown");
  note("192.0.2.8:1", "SlowDown");
  world.run_for(std::chrono::milliseconds(1100));
  REQUIRE(trail.kept.size() == 3);
  CHECK(trail.kept[1].count == 1000);
  CHECK(trail.kept[2].count == 0);

  for (int i = 0; i < 10'000; ++i) note("10.0." + std::to_string(i / 250) + "." + std::to_string(i % 250) + ":1", "SlowDown");
  world.run(refusals.stop());
  CHECK(trail.kept.size() < 40);
  std::uint64_t all = 0;
  for (std::size_t i = 3; i < trail.kept.size(); ++i) all += std::max<std::uint64_t>(trail.kept[i].count, 1);
  CHECK(all == 10'000);
}

}  // namespace gabion::test
