// What a node decides with every subset of up to six drives.
#include "server/cluster/drive_choices.h"

#include <bit>
#include <catch2/catch_test_macros.hpp>

#include "tests/unit/cluster/states.h"

namespace gabion::serve {
namespace {

using metadata::cluster::test::cluster_of;
using metadata::cluster::test::drive_id;

constexpr NodeId kChoosingNode{1};
constexpr unsigned kChosenDrivesMax = 6;

// Bit 0 of a subset is the first drive. The first parity+1 have a copy, as on a node that was started with them.
std::vector<FoundDrive> drives_in(const metadata::ClusterState& state, unsigned subset) {
  std::vector<FoundDrive> found;
  for (unsigned i = 0; i < kChosenDrivesMax; ++i) {
    if ((subset >> i & 1) != 0) found.push_back({drive_id(i + 1), true, i <= state.parity_shards(), GiB + i});
  }
  return found;
}

bool starts_with_drives(const metadata::ClusterState& state, unsigned subset) {
  return judge_start(state, kChoosingNode, drives_in(state, subset)) == StartVerdict::serve;
}

bool stores_with_drives(const metadata::ClusterState& state, unsigned subset) {
  const std::vector<FoundDrive> found = drives_in(state, subset);
  const auto is_told = [&](const DriveId& id) { return std::ranges::count(found, id, &FoundDrive::id) != 0; };
  return drive_quorum_of(state, kChoosingNode).may_store(is_told);
}

// Makes the copies that the plan asks for, as the start does.
std::size_t copies_in_the_end(const metadata::ClusterState& state, CopyFacts facts) {
  while (const auto further = plan_copies(state, kChoosingNode, facts).further) {
    const auto drive = std::ranges::find(facts.drives, *further, &FoundDrive::id);
    REQUIRE((drive != facts.drives.end() && drive->is_well && !drive->has_copy));
    drive->has_copy = true;
  }
  return static_cast<std::size_t>(std::ranges::count(facts.drives, true, &FoundDrive::has_copy));
}

TEST_CASE("drives that start a single node always include one that knows of the last stored object") {
  for (unsigned drives = 2; drives <= kChosenDrivesMax; ++drives) {
    const metadata::ClusterState state = cluster_of(1, drives);
    for (unsigned stored = 0; stored < 1U << drives; ++stored) {
      for (unsigned started = 0; started < 1U << drives; ++started) {
        if ((stored & started) != 0) continue;
        CAPTURE(drives, stored, started);
        CHECK_FALSE((stores_with_drives(state, stored) && starts_with_drives(state, started)));
      }
    }
  }
}

TEST_CASE("a further copy goes to a device that has none, although another has more room") {
  const metadata::ClusterState state = cluster_of(1, 4);
  CopyFacts facts{.drives = {{drive_id(1), true, true, GiB, "sda"},
                             {drive_id(2), true, false, 4 * GiB, "sda+sdc"},
                             {drive_id(3), true, false, 2 * GiB, "sdb"},
                             {drive_id(4), true, false, 3 * GiB, "tmpfs-0:23"}}};
  CHECK(plan_copies(state, kChoosingNode, facts).further == drive_id(3));
  facts.room = 2 * GiB;
  CHECK(plan_copies(state, kChoosingNode, facts).further == drive_id(2));
}

TEST_CASE("copies that share a device get further ones on the other devices, until as many devices have one as are wanted") {
  const auto copies_on = [](std::string_view letters) {
    CopyFacts facts;
    for (std::size_t i = 0; i < letters.size(); ++i) {
      facts.drives.push_back({drive_id(i + 1), true, i < 3, GiB, std::string("sd") + letters[i]});
    }
    return copies_in_the_end(cluster_of(1, 6), facts);
  };
  CHECK(copies_on("aaaaaa") == 3);
  CHECK(copies_on("abcabd") == 3);
  CHECK(copies_on("aabbbb") == 3);
  CHECK(copies_on("aaabbb") == 4);
  CHECK(copies_on("aaabcd") == 5);
}

TEST_CASE("a single node starts with any drives from which its code can read, and never with none") {
  for (unsigned drives = 1; drives <= kChosenDrivesMax; ++drives) {
    const metadata::ClusterState state = cluster_of(1, drives);
    CHECK_FALSE(starts_with_drives(state, 0));
    for (unsigned subset = 1; subset < 1U << drives; ++subset) {
      CAPTURE(drives, subset);
      if (drives - std::popcount(subset) <= state.parity_shards()) CHECK(starts_with_drives(state, subset));
    }
  }
}

TEST_CASE("a drive that was exchanged does not start its node alone") {
  const auto state = metadata::cluster::exchange_drive(cluster_of(1, 1), drive_id(1), metadata::cluster::test::drive_info(2), {});
  REQUIRE(state.has_value());
  CHECK_FALSE(starts_with_drives(state->state, 0b01));
  CHECK(starts_with_drives(state->state, 0b10));
}

TEST_CASE("a node of a cluster starts with any drives, and is in doubt exactly if it lacks a copy") {
  for (unsigned drives = 2; drives <= kChosenDrivesMax; ++drives) {
    const metadata::ClusterState state = cluster_of(3, drives);
    const std::size_t wanted = metadata::cluster::metadata_copies_for(state, kChoosingNode);
    for (unsigned subset = 0; subset + 1 < 1U << drives; ++subset) {
      CAPTURE(drives, subset);
      const std::vector<FoundDrive> found = drives_in(state, subset);
      const bool lacks_a_copy = static_cast<std::size_t>(std::ranges::count(found, true, &FoundDrive::has_copy)) < wanted;
      CHECK(judge_start(state, kChoosingNode, found) == (lacks_a_copy ? StartVerdict::serve_in_doubt : StartVerdict::serve));
    }
  }
}

TEST_CASE("a last copy gets a second one, and no other absent copy is replaced") {
  for (unsigned drives = 2; drives <= kChosenDrivesMax; ++drives) {
    const metadata::ClusterState state = cluster_of(1, drives);
    for (unsigned subset = 1; subset + 1 < 1U << drives; ++subset) {
      CAPTURE(drives, subset);
      const CopyFacts facts{.drives = drives_in(state, subset)};
      const auto before = static_cast<std::size_t>(std::ranges::count(facts.drives, true, &FoundDrive::has_copy));
      CHECK(copies_in_the_end(state, facts) == std::max(before, std::min<std::size_t>(2, facts.drives.size())));
      CHECK(plan_copies(state, kChoosingNode, facts).policy.needed == 2);
    }
  }
}

TEST_CASE("with all drives, the copies follow the code, and go only where there is room") {
  for (unsigned drives = 1; drives <= kChosenDrivesMax; ++drives) {
    const metadata::ClusterState state = cluster_of(1, drives);
    CopyFacts facts{.drives = drives_in(state, (1U << drives) - 1)};
    for (FoundDrive& drive : facts.drives) drive.has_copy = drive.id == drive_id(1);
    CHECK(copies_in_the_end(state, facts) == state.parity_shards() + 1);
    facts.room = 2 * GiB;
    CHECK(copies_in_the_end(state, facts) == 1);
  }
}

}  // namespace
}  // namespace gabion::serve
