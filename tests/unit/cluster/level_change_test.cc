// The migration of old metadata ends with every group at the oldest served level, whatever fails on the way.
#include "metadata/cluster/level_change.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "metadata/cluster/edit_state.h"
#include "tests/support/sim/sim.h"
#include "tests/unit/cluster/fake_groups.h"

namespace gabion::metadata::cluster::test {
namespace {

// At level 0, with groups 0 and 1, and a split of group 1 that was decided but not begun.
struct OldCluster {
  OldCluster() {
    const auto split = [](ClusterState& state) -> Result<void> {
      TRY(const PendingSplit first, begin_split(state, boundary_at(7, "")));
      finish_split(state, first.child());
      TRY_OK(begin_split(state, boundary_at(9, "")));
      return {};
    };
    REQUIRE(sim.run(edit_state(metadata, {}, split)).has_value());
    metadata.others[1] = {};
  }
  Level level() { return sim.run(metadata.MemoryMetadata::cluster_state({}))->state.level(); }
  std::vector<Level> group_levels() const {
    std::vector<Level> levels;
    levels.reserve(metadata.others.size());
    for (const auto& [id, group] : metadata.others) levels.push_back(group.level);
    return levels;
  }

  sim::SimWorld sim{1};
  FakeGroups metadata{sim.clock()};
};

}  // namespace

TEST_CASE("a migration that fails at any call is completed by the next one") {
  const auto how = GENERATE(FakeGroups::Failure::before, FakeGroups::Failure::after);
  const std::vector<Level> migrated(3, kOldestServedLevel);
  int failures = 0;
  for (int call = 0; call < 20; ++call) {
    CAPTURE(call);
    OldCluster cluster;
    cluster.metadata.fail_call(cluster.metadata.calls() + call, how);
    if (!cluster.sim.run(migrate(cluster.metadata, {}))) {
      ++failures;
      CHECK((cluster.level() == 0 || cluster.group_levels() == migrated));
      REQUIRE(cluster.sim.run(migrate(cluster.metadata, {})).has_value());
    }
    CHECK(cluster.level() == kOldestServedLevel);
    CHECK(cluster.group_levels() == migrated);
  }
  CHECK(failures >= 8);
  CHECK(failures < 20);
}

TEST_CASE("a migration changes nothing while a group has no leader") {
  OldCluster cluster;
  cluster.metadata.others[1].up = false;
  const auto refused = cluster.sim.run(migrate(cluster.metadata, {}));
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().message.starts_with("group 1: "));
  CHECK(cluster.group_levels() == std::vector<Level>{0, 0});
}

TEST_CASE("a migration does not wait for a group that is frozen for a merge") {
  OldCluster cluster;
  cluster.metadata.others[1].frozen = true;
  REQUIRE(cluster.sim.run(migrate(cluster.metadata, {})).has_value());
  CHECK(cluster.level() == kOldestServedLevel);
  CHECK(cluster.group_levels() == std::vector<Level>(3, kOldestServedLevel));
}

TEST_CASE("a late migration does not lower the level of a finished upgrade") {
  OldCluster cluster;
  REQUIRE(cluster.sim.run(migrate(cluster.metadata, {})).has_value());
  REQUIRE(cluster.sim.run(raise_level(cluster.metadata, {}, kNewestLevel)).has_value());
  REQUIRE(cluster.sim.run(migrate(cluster.metadata, {})).has_value());
  CHECK(cluster.level() == kNewestLevel);
}

}  // namespace gabion::metadata::cluster::test
