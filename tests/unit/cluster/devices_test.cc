// Drives that share physical devices: the ring and the automatic code survive as many devices as the hardware allows.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "common/rng.h"
#include "metadata/cluster/ring_change.h"
#include "metadata/level.h"
#include "tests/unit/cluster/states.h"

namespace gabion::metadata::cluster::test {
namespace {

// One drive for each letter: "aab" is two on sda and one on sdb.
std::vector<DriveInfo> drives_on(std::string_view letters, std::uint64_t first = 1) {
  std::vector<DriveInfo> drives = drive_infos(first, letters.size());
  for (std::size_t i = 0; i < drives.size(); ++i) drives[i].set_device(std::string("sd") + letters[i]);
  return drives;
}

ClusterState node_with(std::vector<DriveInfo> drives, Level level = kNewestLevel) {
  ClusterState state;
  state.set_level(level);
  state.set_automatic_class(true);
  return found(state, node_info(), std::move(drives), {}).value().state;
}

// Whether every block of STANDARD survives `count` devices. `letters` has the devices of the drives 1, 2 and so on.
bool survives_devices(const ClusterState& state, std::string_view letters, unsigned count) {
  const ring::Ring ring = ring_of(state);
  std::map<DriveId, char> devices;
  for (std::size_t i = 0; i < letters.size(); ++i) devices[drive_id(i + 1)] = letters[i];
  for (std::uint32_t partition = 0; partition < ring.partitions(); ++partition) {
    std::array<unsigned, 26> shards{};
    for (const ring::DriveIndex drive : ring.row(partition, profile_of(state).total())) {
      ++shards.at(static_cast<std::size_t>(devices.at(ring.drives()[drive].id) - 'a'));
    }
    std::ranges::sort(shards, std::greater<>());
    unsigned lost = 0;
    for (unsigned i = 0; i < count; ++i) lost += shards[i];
    if (lost > state.parity_shards()) return false;
  }
  return true;
}

}  // namespace

TEST_CASE("a new node gets the code and the places that survive the most devices") {
  const auto [letters, code, devices] = GENERATE(table<std::string, std::string, unsigned>({{"aabbcc", "4+2", 1},
                                                                                            {"aaabbbccc", "4+2", 1},
                                                                                            {"aaabbb", "2+2", 1},
                                                                                            {"aaaabbbbcccc", "4+2", 1},
                                                                                            {"aaabbbcccddd", "2+2", 2},
                                                                                            {"aabcdefghijk", "8+3", 3},
                                                                                            {"aabbccddeeff", "4+2", 2}}));
  CAPTURE(letters);
  const ClusterState state = node_with(drives_on(letters));
  CHECK(erasure::to_string(profile_of(state)) == code);
  CHECK(survives_devices(state, letters, devices));
}

TEST_CASE("devices change nothing where no placement survives one of them, or before the upgrade is finished") {
  const auto [letters, level] = GENERATE(table<std::string, Level>(
      {{"aaaaaaaa", kNewestLevel}, {"aaaaaaab", kNewestLevel}, {"abcdefgh", kNewestLevel}, {"aaabbbcc", kOldestServedLevel}}));
  CAPTURE(letters);
  const ClusterState state = node_with(drives_on(letters), level);
  CHECK(ring_of(state) == ring_of(node_with(drive_infos(1, 8))));
  CHECK(state.drives(0).device().empty() == (level != kNewestLevel));
}

TEST_CASE("a volume that spans two devices ties their drives together") {
  std::vector<DriveInfo> drives = drives_on("aaabbbccc");
  drives[1].set_device("sda+sdd");
  drives[2].set_device("sdd");
  CHECK(survives_devices(node_with(drives), "aaabbbccc", 1));
}

TEST_CASE("growth and the loss of a drive keep the devices that the data survives") {
  const std::string letters = "aaabbbcccaaa";
  ClusterState state = node_with(drives_on(letters.substr(0, 9)));
  state = add_drives(state, NodeId{1}, drives_on("aaa", 10), {}).value().state;
  CHECK(survives_devices(state, letters, 1));
  state = mark_drive_out(state, drive_id(4), {}).value().state;
  CHECK(survives_devices(state, letters, 1));
}

TEST_CASE("a mirror on two devices does not widen for another drive on one of them") {
  const ClusterState state = add_drives(node_with(drives_on("ab")), NodeId{1}, drives_on("a", 3), {}).value().state;
  CHECK(survives_devices(state, "aba", 1));
}

TEST_CASE("in a cluster, shards are spread over the devices of each node, although all nodes have the same names for them") {
  ClusterState state = node_with(drives_on("aabb"));
  for (const std::uint64_t first : {5U, 9U, 13U})
    state = add_node(state, node_info(), drives_on("aabb", first), {}).value().state;
  CHECK(erasure::to_string(profile_of(state)) == "4+2");  // 8+3 would survive as many nodes, but one device
  CHECK(ring::FailureModel(ring_of(state)).of_all_partitions({4, 6}).nodes == 1);
  CHECK(survives_devices(state, "aabbccddeeffgghh", 2));
}

TEST_CASE("on unequal hardware, spreading over devices costs no node and no device") {
  SeededRng rng(GENERATE(range(1U, 13U)));
  ClusterState state;
  state.set_level(kNewestLevel);
  set_profile(state, {static_cast<unsigned>(2 + rng.below(3)), 2});
  for (std::uint64_t nodes = 1 + rng.below(4); nodes != 0; --nodes) {
    std::vector<DriveInfo> drives = drive_infos(1 + static_cast<std::uint64_t>(state.drives_size()), 6 + rng.below(4));
    for (DriveInfo& drive : drives) {
      drive.set_device("sd" + std::to_string(rng.below(4)));
      drive.set_weight(100 << rng.below(4));
    }
    const ClusterState before = state;
    state = add_node(before, node_info(), drives, {}).value().state;
    const ring::Spread spread = spread_of(profile_of(state));
    const ring::Devices devices = ring_devices(state);
    const ring::Ring ring = ring_of(state);
    const ring::Ring plain = ring::build({}, ring.drives(), spread.width, ring.partition_bits(), {.codes = {{spread}}}).value();
    CHECK(ring::FailureModel(ring).of_all_partitions(spread).covers(ring::FailureModel(plain).of_all_partitions(spread)));
    CHECK(ring::devices_survived(ring, devices, spread) >= ring::devices_forecast(ring.drives(), devices, spread));
  }
}

TEST_CASE("stored data is spread over devices that become known only when an operator rebalances") {
  const std::string letters = "aaabbbcccc";
  ClusterState state = node_with(drive_infos(1, letters.size()));
  Facts facts;
  for (std::size_t i = 0; i < letters.size(); ++i) facts.devices[drive_id(i + 1)] = std::string("sd") + letters[i];

  ClusterState restarted = state;
  CHECK(update_drive_devices(restarted, facts.devices));
  CHECK_FALSE(update_drive_devices(restarted, facts.devices));
  CHECK(ring_of(mark_drive_out(restarted, drive_id(10), {})->state) == ring_of(mark_drive_out(state, drive_id(10), {})->state));

  REQUIRE_FALSE(survives_devices(state, letters, 1));
  state = rebalance(state, facts).value().state;
  CHECK(survives_devices(state, letters, 1));
  CHECK_FALSE(rebalance(state, facts).value().plan.ring_changes);
}

}  // namespace gabion::metadata::cluster::test
