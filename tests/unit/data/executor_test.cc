// The same over a real io_context, which runs a started task at once.
#include <catch2/catch_test_macros.hpp>

#include "common/alarms.h"
#include "tests/support/sim/data_rig.h"
#include "tests/support/sim/data_tasks.h"

namespace gabion::test {
namespace {

TEST_CASE("on a real executor, too, objects are written and read with any drives lost that may be") {
  for (const erasure::Profile profile : {erasure::Profile{1, 1}, {4, 2}, {8, 3}}) {
    for (unsigned lost = 0; lost <= profile.parity; ++lost) {
      DataRig rig(profile);
      std::vector<std::pair<metadata::ManifestId, std::string>> objects;
      for (const std::size_t size : {std::size_t{100}, std::size_t{50'000}, std::size_t{20 * MiB + 1}}) {
        const std::string content = random_text(rig.rng, size);
        const auto written = run(write_all(rig.store, content, size, 64 * KiB));
        REQUIRE(written.has_value());
        objects.emplace_back(rig.metadata.put("key" + std::to_string(size), written->manifest), content);
      }
      for (unsigned d = 0; d < lost; ++d) rig.drives[d]->wipe();
      for (const auto& [id, content] : objects) {
        const auto got = run(read_all(rig.store, id, rig.metadata.at(id), 0, content.size()));
        REQUIRE(got.has_value());
        CHECK((*got == content));
      }
      for (unsigned d = 0; d < lost; ++d) rig.drives[d]->faults.down = true;
      const std::string more = random_text(rig.rng, 9 * MiB);
      const auto written = run(write_all(rig.store, more, std::nullopt, 64 * KiB));
      if (profile.data == 1 && lost == 1) {
        CHECK(written.error().code == Errc::unavailable);
        continue;
      }
      REQUIRE(written.has_value());
      const auto id = rig.metadata.put("more", written->manifest);
      const auto got = run(read_all(rig.store, id, written->manifest, 0, more.size()));
      REQUIRE(got.has_value());
      CHECK((*got == more));
    }
  }
}

TEST_CASE("the write that discovers two failed drives spreads their shards and succeeds") {
  SeededRng rng(1);
  const std::string content = random_text(rng, 140'000);
  for (unsigned attempt = 0; attempt < 300; ++attempt) {  // the block's ID is random, and with it the order of its drives
    DataRig rig({4, 2});
    rig.drives[attempt % 6]->faults.down = true;
    rig.drives[(attempt + 1 + attempt / 6 % 5) % 6]->faults.down = true;
    REQUIRE(run(write_all(rig.store, content, content.size(), 64 * KiB)).has_value());
    for (const auto& drive : rig.drives) REQUIRE(drive->shards().size() <= 2);
  }
}

task<void> wait_for(std::shared_ptr<Event> event, bool& woken) {
  co_await event->wait();
  woken = true;
}

TEST_CASE("an alarm does not depend on a thread that set one before") {
  RealClock clock;
  gateway::data::Alarms alarms(clock);
  asio::io_context stuck(1), own(1);
  const auto first = std::make_shared<Event>(), second = std::make_shared<Event>();
  alarms.at(stuck.get_executor(), clock.now(), first);
  alarms.at(own.get_executor(), clock.now(), second);
  bool woken = false;
  Gate gate;
  spawn(own.get_executor(), gate, "waiter", wait_for(second, woken));
  own.run_for(std::chrono::seconds(10));  // until there is nothing to do
  CHECK(woken);
  stuck.run();
}

}  // namespace
}  // namespace gabion::test
