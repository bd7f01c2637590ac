// The block path of a cluster (invariants D1-D6, G1-G3, R1, R2, R4, L1, L2) under faults and changes of the layout, and the
// mutations that its simulation must catch. GABION_SIM_SEEDS runs that many seeds, from GABION_SIM_FIRST on.
#include <catch2/catch_test_macros.hpp>

#include <cstdlib>

#include "common/log.h"
#include "common/planted_bugs.h"
#include "common/text.h"
#include "tests/sim/cluster/cluster_simulation.h"

namespace gabion::test {
namespace {

std::uint64_t number_from(const char* name, std::uint64_t otherwise) {
  const char* value = std::getenv(name);
  return value == nullptr ? otherwise : parse_u64(value).value_or(otherwise);
}

// What the first seed says that catches a deliberate bug.
std::string catch_with_seeds(ClusterSimulation simulation) {
  log::set_level(log::Level::off);
  simulation.outages = false;  // they hide mistakes: what is repaired after them was broken on purpose
  for (simulation.seed = 1; simulation.seed <= 40; ++simulation.seed) {
    if (const auto violation = run_cluster_simulation(simulation)) {
      WARN("caught by seed " << simulation.seed << ": " << *violation);
      return *violation;
    }
  }
  return "nothing";
}
}  // namespace

TEST_CASE("no acknowledged object is lost while nodes come, go and fail, and every shard finds its home") {
  log::set_level(std::getenv("GABION_SIM_LOG") != nullptr ? log::Level::debug : log::Level::off);
  const std::uint64_t first = number_from("GABION_SIM_FIRST", 1);
  const std::uint64_t count = number_from("GABION_SIM_SEEDS", 2 * number_from("GABION_SIM_FACTOR", 1));
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    const auto violation = run_cluster_simulation({.seed = seed});
    INFO("GABION_SIM_FIRST=" << seed << " GABION_SIM_SEEDS=1: " << violation.value_or("nothing"));
    REQUIRE(!violation);
  }
}

TEST_CASE("a majority serves, and every job ends or says what it waits for, whatever state the other nodes are in") {
  log::set_level(std::getenv("GABION_SIM_LOG") != nullptr ? log::Level::debug : log::Level::off);
  const std::uint64_t first = number_from("GABION_SIM_FIRST", 1);
  const std::uint64_t count = number_from("GABION_SIM_SEEDS", 6 * number_from("GABION_SIM_FACTOR", 1));
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    const auto violation = run_cluster_simulation({.seed = seed, .liveness = true});
    INFO("GABION_SIM_FIRST=" << seed << " GABION_SIM_SEEDS=1: " << violation.value_or("nothing"));
    REQUIRE(!violation);
  }
}

TEST_CASE("a rebuild keeps its workers while they are short of processor time") {
  log::set_level(log::Level::off);
  for (const std::uint64_t seed : {79u, 127u}) {
    CHECK(run_cluster_simulation({.seed = seed, .liveness = true}).value_or("nothing") == "nothing");
  }
}

TEST_CASE("a job that waits without saying so is caught") {
  CHECK(catch_with_seeds({.liveness = true, .hides_waits = true}).find("claims to wait for \"\"") != std::string::npos);
}

TEST_CASE("a drive that was put back or lost its segments is rebuilt without a scrub") {
  log::set_level(log::Level::off);
  for (std::uint64_t seed = 1; seed <= 2 * number_from("GABION_SIM_FACTOR", 1); ++seed) {
    CHECK(run_cluster_simulation({.seed = seed, .real_life = true}).value_or("nothing") == "nothing");
  }
  CHECK(catch_with_seeds({.real_life = true, .ignores_lost_shards = true}) != "nothing");
}

TEST_CASE("a node that returns after its clone has run gets the clone's shards") {
  log::set_level(std::getenv("GABION_SIM_LOG") != nullptr ? log::Level::debug : log::Level::off);
  for (std::uint64_t seed = 1; seed <= number_from("GABION_SIM_FACTOR", 1); ++seed) {
    CHECK(run_cluster_simulation({.seed = seed, .real_life = true, .clones = true}).value_or("nothing") == "nothing");
  }
  CHECK(catch_with_seeds({.real_life = true, .clones = true, .ignores_lost_shards = true}) != "nothing");
}

TEST_CASE("a stray that is removed before its copy is verified is caught") {
  const PlantedBug bug(Bug::remove_unverified);
  CHECK(catch_with_seeds({}) != "nothing");
}
TEST_CASE("a job that ends, and drops its rings, with its first worker is caught") {
  CHECK(catch_with_seeds({.finish_early = true}) != "nothing");
}
TEST_CASE("shards of one block that come together on a node are caught") {
  CHECK(catch_with_seeds({.crowd = true}).ends_with("a node has more shards of a block than it must"));
}
TEST_CASE("a collector that ignores readers at other gateways is caught") {
  CHECK(run_cluster_simulation({.only_slow_readers = true}).value_or("nothing") == "nothing");
  const PlantedBug bug(Bug::collect_pinned_elsewhere);
  CHECK(catch_with_seeds({.only_slow_readers = true}).starts_with("a read at"));
}
TEST_CASE("coding anew while wider blocks may still be committed is caught") {
  CHECK(catch_with_seeds({.recode_unfenced = true}) != "nothing");
}

}  // namespace gabion::test
