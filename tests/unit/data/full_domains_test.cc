// Which writes are rejected when drives are full, in three zones of two nodes with two drives each.
#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "common/disk/drive_full.h"
#include "ring/goals.h"
#include "ring/room.h"
#include "tests/support/sim/data_world.h"

namespace gabion::test {
namespace {

// Drives 0 to 3 are in zone-a, 4 to 7 in zone-b, and 8 to 11 in zone-c.
struct ZonedWorld : DataWorld {
  explicit ZonedWorld(erasure::Profile code = {4, 2}) : DataWorld({.profile = code, .drives = 12}) {
    std::vector<ring::Drive> members = placement.view()->ring->drives();
    for (std::size_t i = 0; i < members.size(); ++i) {
      members[i].domain = {fmt::format("zone-{}", "abc"[i / 4]), fmt::format("n{}", i / 2 + 1)};
      layout.drives.push_back({members[i].id, drives[i].get()});
    }
    layout.ring = ring::build({}, members, code.total(), 6, {ring::kDomainHeight, {{{code.data, code.total()}}}}).value();
    set_rule({ring::kDomainHeight, "zone"});
  }
  void set_rule(gateway::data::SurvivalRule rule) {
    layout.survival = std::move(rule);
    placement.update(layout);
  }
  void fill(std::size_t first, std::size_t last) {
    for (std::size_t i = first; i <= last; ++i) drives[i]->faults.full = true;
  }
  void stop(std::size_t first, std::size_t last) {
    for (std::size_t i = first; i <= last; ++i) drives[i]->faults.down = true;
  }
  // Of twenty objects. Each rejection gives the reason.
  int accepted(std::string_view reason = {}) {
    int count = 0;
    for (int i = 0; i < 20; ++i) {
      const auto written = write(content);
      if (written) {
        ids.push_back(metadata.put(std::to_string(ids.size()), written->manifest, written->intents));
        ++count;
        continue;
      }
      CHECK(is_drive_full(written.error()));
      CHECK(written.error().message == reason);
    }
    return count;
  }

  gateway::data::Placement::Layout layout;
  const std::string content = random_text(world.rng(), 100'000);
  std::vector<metadata::ManifestId> ids;
};

}  // namespace

TEST_CASE("a full zone rejects writes until the rule is lowered") {
  ZonedWorld w;
  w.fill(8, 11);
  if (GENERATE(false, true)) w.stop(0, 1);  // its zone is still up
  CHECK(w.accepted("out of space: zone-c is full, and new data must survive the loss of a zone") == 0);
  w.set_rule({ring::kNodeHeight, "node"});
  CHECK(w.accepted() == 20);
}

TEST_CASE("full nodes reject writes once the others are too few for the rule") {
  ZonedWorld w;
  w.set_rule({ring::kNodeHeight, "node"});
  w.fill(6, 11);
  CHECK(w.accepted() == 20);
  w.fill(4, 5);
  CHECK(w.accepted("out of space: each of n3, n4, n5, n6 is full, and new data must survive the loss of a node") == 0);
}

TEST_CASE("while a zone has a drive with room, writes continue and survive any zone") {
  ZonedWorld w;
  w.fill(8, GENERATE(8U, 9U, 10U));
  CHECK(w.accepted() == 20);
  const std::size_t lost = GENERATE(0U, 4U, 8U);
  w.stop(lost, lost + 3);
  for (const metadata::ManifestId id : w.ids) CHECK((w.read(id).value() == w.content));
}

TEST_CASE("a zone whose other drives are down is full") {
  ZonedWorld w;
  w.fill(8, 9);
  w.stop(10, 11);
  CHECK(w.accepted("out of space: zone-c is full, and new data must survive the loss of a zone") == 0);
}

TEST_CASE("a full zone rejects no write that misses the rule for another reason") {
  SECTION("another zone is down") {
    ZonedWorld w;
    w.fill(8, 11);
    w.stop(4, 7);
    CHECK(w.accepted() == 20);
  }
  SECTION("the code never survives a zone") {
    ZonedWorld w({8, 3});
    w.fill(8, 11);
    CHECK(w.accepted() == 20);
  }
}

TEST_CASE("the room under a rule ends where writes are rejected") {
  const ZonedWorld w;
  const auto room = [&](std::vector<std::uint64_t> of_zone_c, ring::Height rule) {
    of_zone_c.insert(of_zone_c.begin(), 8, 1000 * MiB);
    return (ring::room(w.layout.ring, {4, 6}, of_zone_c, rule).bytes + MiB / 2) / MiB;
  };
  // A zone holds two shards of a block, which is half its size.
  CHECK(room({100 * MiB, 100 * MiB, 100 * MiB, 100 * MiB}, ring::kDomainHeight) == 800);
  CHECK(room({0, 0, 0, 400 * MiB}, ring::kDomainHeight) == 800);
  CHECK(room({0, 0, 0, 0}, ring::kDomainHeight) == 0);
  CHECK(room({0, 0, 0, 0}, ring::kNodeHeight) > 5000);
}

}  // namespace gabion::test
