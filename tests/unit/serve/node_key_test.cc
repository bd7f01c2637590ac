// The ways to the node key: which ones a node keeps, and that no power cut takes one away.
#include <bit>
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <deque>

#include "common/crypto/master_keys.h"
#include "server/cluster/key_plan.h"
#include "server/keys/doubled_file.h"
#include "server/keys/recovery_code.h"
#include "tests/support/sim/sim.h"

namespace gabion::serve {
namespace {

using Exposure = metadata::cluster::DriveExposure;

DriveId numbered_drive(std::size_t number) {
  DriveId id;
  id.bytes.fill(static_cast<std::uint8_t>(number + 1));
  return id;
}

KeyFacts facts_for(const std::vector<std::size_t>& drives) {
  KeyFacts facts;
  facts.code = erasure::default_profile(drives.size());
  for (const std::size_t number : drives) {
    facts.staying.push_back(numbered_drive(number));
    facts.present.push_back({numbered_drive(number), fmt::format("sd{}", number)});
  }
  return facts;
}

class KeyedDrives {
 public:
  static constexpr std::size_t kDrives = 7;
  KeyedDrives() {
    while (disks.size() < kDrives) disks.emplace_back(rng);
  }

  Result<void> keep(const std::vector<std::size_t>& drives, bool is_in_use = true) {
    return keep(plan_key(facts_for(drives)).slots, drives, is_in_use);
  }
  Result<void> keep(const SlotPlan& plan, const std::vector<std::size_t>& drives, bool is_in_use = true) {
    std::vector<SlotDrive> targets;
    targets.reserve(drives.size());
    for (const std::size_t number : drives) targets.push_back({numbered_drive(number), &disks[number]});
    TRY_OK(keep_slots(key, is_in_use, plan, targets, rng));
    return {};
  }
  FoundSlots slots_on(const std::vector<std::size_t>& drives) {
    std::vector<Disk*> found;
    found.reserve(drives.size());
    for (const std::size_t number : drives) found.push_back(&disks[number]);
    return FoundSlots::on(found);
  }
  bool opens(const std::vector<std::size_t>& drives) {
    const auto found = slots_on(drives).open({});
    return found && fingerprint(*found) == fingerprint(key);
  }
  bool survives(const std::vector<std::size_t>& drives, unsigned losses) {
    for (unsigned lost = 0; lost < 1U << drives.size(); ++lost) {
      std::vector<std::size_t> left;
      for (std::size_t i = 0; i < drives.size(); ++i) {
        if ((lost >> i & 1U) == 0) left.push_back(drives[i]);
      }
      if (std::popcount(lost) == static_cast<int>(losses) && !opens(left)) return false;
    }
    return true;
  }

  SeededRng rng{1};
  std::deque<sim::SimDisk> disks;
  const SecretKey key = SecretKey::random(rng);
};

// Cuts the power of each drive at each of its operations. The other drives go on, or stop at an operation of their own.
void sweep_cuts(const std::function<void(KeyedDrives&)>& prepare, const std::function<Result<void>(KeyedDrives&)>& change,
                const std::function<void(KeyedDrives&)>& verify) {
  constexpr std::uint64_t kOperationsMax = 14;
  std::size_t interrupted = 0;
  for (std::size_t first = 0; first < KeyedDrives::kDrives; ++first) {
    for (std::uint64_t cut = 0; cut < kOperationsMax; ++cut) {
      for (const sim::Crash how : sim::kCrashes) {
        INFO("drive " << first << ", operation " << cut);
        KeyedDrives node;
        prepare(node);
        node.disks[first].cut_power_after(cut);
        for (std::size_t later = first + 1; later < node.disks.size(); ++later) node.disks[later].cut_power_after(cut / 4 * 4);
        interrupted += change(node) ? 0 : 1;
        for (sim::SimDisk& disk : node.disks) disk.crash(how);
        verify(node);
        REQUIRE(change(node));
        verify(node);
      }
    }
  }
  CHECK(interrupted > kOperationsMax);
}

}  // namespace

TEST_CASE("the key survives the loss of m drives, and no single drive has it") {
  const auto drives = GENERATE(std::vector<std::size_t>{0, 1, 2}, std::vector<std::size_t>{0, 1, 2, 3},
                               std::vector<std::size_t>{0, 1, 2, 3, 4}, std::vector<std::size_t>{0, 1, 2, 3, 4, 5, 6});
  KeyedDrives node;
  REQUIRE(node.keep(drives, false));
  CHECK(node.survives(drives, erasure::default_profile(drives.size()).parity));
  for (const std::size_t drive : drives) CHECK_FALSE(node.opens({drive}));
  CHECK(node.opens({0, 1}) == (drives.size() < 5));
}

TEST_CASE("drives that left at different times do not combine") {
  KeyedDrives node;
  REQUIRE(node.keep({0, 1, 2, 3}, false));
  REQUIRE(node.keep({1, 2, 3, 4}));
  REQUIRE(node.keep({2, 3, 4, 5}));
  CHECK_FALSE(node.opens({0, 1}));
  CHECK_FALSE(node.opens({0, 1, 2}));
  CHECK(node.survives({2, 3, 4, 5}, 2));
}

TEST_CASE("the earlier shares stay until an absent drive has its new one") {
  KeyedDrives node;
  REQUIRE(node.keep({0, 1, 2, 3}, false));
  const SlotPlan plan = plan_key(facts_for({1, 2, 3, 4})).slots;
  REQUIRE(node.keep(plan, {2, 3, 4}));
  CHECK(node.opens({1, 2}));
  REQUIRE(node.keep(plan, {1, 2, 3, 4}));
  CHECK_FALSE(node.opens({0, 2}));
}

TEST_CASE("a drive that is drained does not get the plaintext that the others then need") {
  KeyedDrives node;
  REQUIRE(node.keep({0, 1, 2}, false));
  KeyFacts facts = facts_for({0, 1, 2});
  facts.staying.pop_back();
  REQUIRE(node.keep(plan_key(facts).slots, {0, 1, 2}));
  CHECK(node.opens({0}));
  CHECK_FALSE(node.opens({2}));
}

TEST_CASE("a key that is marked as in use survives m losses, wherever the power fails in its first split") {
  const std::vector<std::size_t> drives{0, 1, 2, 3, 4, 5};
  sweep_cuts([](KeyedDrives&) {}, [&](KeyedDrives& node) { return node.keep(drives, false); },
             [&](KeyedDrives& node) { REQUIRE((!node.slots_on(drives).is_in_use() || node.survives(drives, 2))); });
}

TEST_CASE("no power cut in a change of drives takes a way to the key away") {
  struct Change {
    std::vector<std::size_t> before, after;
  };
  const Change change =
      GENERATE(Change{{0}, {0, 1, 2}}, Change{{0, 1, 2}, {0, 1, 2, 3}}, Change{{0, 1, 2, 3}, {0, 1, 2, 3, 4}},
               Change{{0, 1, 2, 3, 4, 5}, {0, 1, 2, 3, 4, 6}}, Change{{0, 1, 2, 3, 4}, {0, 1, 2, 3}}, Change{{0, 1, 2}, {0, 1}});
  const auto survives = [](KeyedDrives& node, const std::vector<std::size_t>& drives) {
    return node.survives(drives, erasure::default_profile(drives.size()).parity);
  };
  sweep_cuts([&](KeyedDrives& node) { REQUIRE(node.keep(change.before, false)); },
             [&](KeyedDrives& node) { return node.keep(change.after); },
             [&](KeyedDrives& node) { REQUIRE((survives(node, change.before) || survives(node, change.after))); });
}

TEST_CASE("each drive opens with the master key that a rotation keeps, wherever the power fails") {
  SeededRng rng(2);
  const SecretKey old = SecretKey::random(rng), next = SecretKey::random(rng);
  const auto keep = [](KeyedDrives& node, std::vector<SecretKey> keys, bool is_in_use) {
    SlotPlan plan;
    plan.master_keys = std::move(keys);
    return node.keep(plan, {0, 1, 2}, is_in_use);
  };
  sweep_cuts([&](KeyedDrives& node) { REQUIRE(keep(node, {next, old}, false)); },
             [&](KeyedDrives& node) { return keep(node, {next}, true); },
             [&](KeyedDrives& node) {
               for (const std::size_t drive : {0, 1, 2}) REQUIRE(node.slots_on({drive}).open_with({next}));
               REQUIRE_FALSE(node.opens({0, 1, 2}));
             });
}

TEST_CASE("one or two drives give up the plaintext only for a host key on another device and a second way") {
  KeyFacts single = facts_for({0}), mirror = facts_for({0, 1});
  const auto with_host = [](KeyFacts facts, const char* device, bool has_second_way) {
    facts.host_key_file = "/host-key";
    facts.host_device = device;
    facts.has_second_way = has_second_way;
    const KeyPlan plan = plan_key(facts);
    CHECK(plan.slots.has_plaintext == (plan.exposure == Exposure::ONE_VOLUME || plan.exposure == Exposure::CODE_NOT_SAVED));
    CHECK(plan.slots.has_plaintext == plan.slots.host_key_file.empty());
    return plan.exposure;
  };
  CHECK(with_host(single, "nvme0n1", false) == Exposure::CODE_NOT_SAVED);
  CHECK(with_host(single, "nvme0n1", true) == Exposure::NONE);
  CHECK(with_host(single, "sd0", true) == Exposure::ONE_VOLUME);
  CHECK(with_host(single, "", true) == Exposure::ONE_VOLUME);
  CHECK(with_host(mirror, "nvme0n1", false) == Exposure::NONE);
  CHECK(with_host(mirror, "sd1", false) == Exposure::ONE_VOLUME);
  KeyFacts copies = facts_for({0, 1, 2});
  copies.code = {1, 2};
  CHECK(with_host(copies, "nvme0n1", false) == Exposure::CODE_NOT_SAVED);
}

TEST_CASE("no device gets both a share and the host key, unless it reveals the key anyway") {
  KeyFacts facts = facts_for({0, 1, 2, 3});
  facts.host_key_file = "/host-key";
  facts.host_device = "sd2";
  CHECK(plan_key(facts).slots.host_key_file.empty());
  CHECK(plan_key(facts).exposure == Exposure::NONE);
  facts.present[0].device = "sd1+sd7";
  CHECK(plan_key(facts).exposure == Exposure::SHARED_DEVICE);
}

TEST_CASE("a drive that is out keeps its share while the others could not do without it") {
  for (const std::size_t count : {4, 6}) {
    KeyFacts facts = facts_for(count == 4 ? std::vector<std::size_t>{0, 1, 2} : std::vector<std::size_t>{0, 1, 2, 3, 4});
    facts.code = erasure::default_profile(count);
    facts.out = {numbered_drive(6)};
    CHECK(plan_key(facts).slots.holders.size() == (count == 4 ? 4 : 5));
  }
}

TEST_CASE("a doubled file survives damage to either half, and is mended in place") {
  SeededRng rng(3);
  sim::SimDisk disk(rng);
  for (const std::uint64_t offset : {0, 4000, 4095, 4096, 8191}) {
    REQUIRE(overwrite_halves(disk, "file", "content"));
    CHECK(read_halves(disk, "file").value().size() == 2);
    REQUIRE(disk.flip_bit("file", offset, 0));
    CHECK(read_halves(disk, "file").value() == std::vector<std::string>{"content"});
  }
}

TEST_CASE("a recovery code is read as people type it") {
  SeededRng rng(4);
  const SecretKey key = SecretKey::random(rng);
  std::string typed = " " + recovery_code_of(key) + "\r\n";
  for (char& character : typed) character = character == '-' ? ' ' : static_cast<char>(std::toupper(character));
  CHECK(fingerprint(parse_recovery_code(typed).value()) == fingerprint(key));
  CHECK_FALSE(parse_recovery_code(typed.substr(2)));
}

}  // namespace gabion::serve
