// GABION_SYNC_SEEDS sets the number of runs, and GABION_SIM_FIRST where they begin. GABION_SIM_SEED prints a single run.
#include <catch2/catch_test_macros.hpp>
#include <cstdlib>

#include "common/planted_bugs.h"
#include "tests/sim/sync/sync_simulation.h"

namespace gabion::sync::sim {
namespace {

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::stoull(text);
}

void run_seeds(Systems systems, std::uint64_t usual_count) {
  const bool is_single = std::getenv("GABION_SIM_SEED") != nullptr;
  const std::uint64_t first = from_environment(is_single ? "GABION_SIM_SEED" : "GABION_SIM_FIRST", 0);
  const std::uint64_t count = is_single ? 1 : from_environment("GABION_SYNC_SEEDS", usual_count);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    INFO("GABION_SIM_SEED=" << seed);
    CHECK(simulate(seed, is_single, systems) == "");
  }
}

}  // namespace

TEST_CASE("the invariants of a sync hold in random runs") { run_seeds(Systems::only_linux, 20'000); }

TEST_CASE("they hold with the rules of Windows for names and open files") { run_seeds(Systems::mixed, 5'000); }

TEST_CASE("an open file stays deleted when its folder is deleted and made again") {
  CHECK(simulate(51'896, false, Systems::mixed) == "");
}

TEST_CASE("a download that was placed before a crash is recognized when an earlier intent names the same inode") {
  CHECK(simulate(956'610) == "");
}

TEST_CASE("an upload that is moved before a share is listed again is not repeated") { CHECK(simulate(114'058) == ""); }

TEST_CASE("the simulation notices every safety rule that is switched off") {
  constexpr std::uint64_t kSeedsMax = 50'000;
  for (auto bug = static_cast<int>(Bug::sync_upload_unconditionally); bug <= static_cast<int>(Bug::sync_no_swap); ++bug) {
    if (bug == static_cast<int>(Bug::sync_trust_own_delete)) continue;  // too rare: scenario_test.cc constructs the case
    const PlantedBug planted_bug(static_cast<Bug>(bug));
    std::uint64_t seed = 0;
    while (seed < kSeedsMax && simulate(seed).empty()) ++seed;
    INFO("planted bug " << bug);
    CHECK(seed < kSeedsMax);
  }
}

}  // namespace gabion::sync::sim
