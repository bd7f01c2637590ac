// Rebuilds and repairs while other drives are down.
#include <catch2/catch_test_macros.hpp>

#include "common/log.h"
#include "maintenance/rebalance/rebalance.h"
#include "tests/support/sim/data_world.h"

namespace gabion::test {
namespace {

using namespace gateway::data;  // NOLINT: the subject of every line here
using namespace std::chrono_literals;

// Blocks of 4+2, and some of three copies.
struct OutageWorld : DataWorld {
  explicit OutageWorld(std::size_t count = 9, std::size_t failed_max = 1000)
      : DataWorld({.drives = count, .partition_bits = 6}),
        first(*placement.view()->ring),
        rebalancer(store, repairer, {.blocks_at_once = 4, .failed_max = failed_max}) {
    log::set_level(log::Level::error);
    for (const ring::Drive& drive : first.drives()) ids.push_back(drive.id);
    for (int i = 0; i < 120; ++i) {
      const std::string name = "key" + std::to_string(i);
      blocks.push_back(
          block(i % 4 == 0 ? put_copies(name, random_text(world.rng(), 20'000)) : put(name, random_text(world.rng(), 150'000))));
    }
  }
  ~OutageWorld() {
    world.run(rebalancer.stop());
    world.run(repairer.stop());
  }

  // The drives in `gone` are given up, and the ring gets `members`.
  void change_ring(std::vector<ring::Drive> members, std::set<std::size_t> gone, bool awaits_nodes = false) {
    Placement::Layout layout;
    layout.ring = *ring::build(first, std::move(members), 6, 6);
    layout.previous.push_back(first);
    layout.awaits_nodes = awaits_nodes;
    for (std::size_t i = 0; i < drives.size(); ++i) {
      if (!gone.contains(i)) layout.drives.push_back({ids[i], drives[i].get()});
      if (gone.contains(i)) drives[i]->faults.down = true;
    }
    placement.update(std::move(layout));
  }
  void give_up_first(std::size_t count, bool awaits_nodes = false) {
    std::set<std::size_t> gone;
    while (gone.size() < count) gone.insert(gone.size());
    change_ring({first.drives().begin() + static_cast<std::ptrdiff_t>(count), first.drives().end()}, gone, awaits_nodes);
  }
  void start() {
    repairer.start(world.executor());
    rebalancer.start(world.executor());
    rebalancer.assign(RebalanceWork{.job = 1, .epoch = placement.view()->epoch(), .share = {}, .by_partition = true});
  }
  void bring_back(std::size_t drive) {
    drives[drive]->faults.down = false;
    world.run(placement.refresh_failed(Context()));
    repairer.wake();
  }

  // Of the block's shards, those that no working drive has.
  unsigned lacking(const BlockRef& ref) const {
    unsigned count = 0;
    for (unsigned shard = 0; shard < BlockLayout(ref).shards(); ++shard) {
      count +=
          std::ranges::none_of(drives, [&](const auto& drive) { return !drive->faults.down && drive->has(key(ref.id, shard)); });
    }
    return count;
  }
  std::ptrdiff_t blocks_lacking(unsigned shards) const {
    return std::ranges::count_if(blocks, [&](const BlockRef& ref) { return lacking(ref) == shards; });
  }
  // No shard is lacking, and none is on two working drives.
  bool is_tidy() const {
    std::size_t wanted = 0, stored = 0;
    for (const BlockRef& ref : blocks) wanted += BlockLayout(ref).shards();
    for (const auto& drive : drives) stored += drive->faults.down ? 0 : drive->shards().size();
    return stored == wanted && blocks_lacking(0) == std::ssize(blocks);
  }
  std::uint64_t calls_within(Duration time) {
    for (auto& drive : drives) drive->calls = {};
    world.run_for(time);
    std::uint64_t sum = 0;
    for (const auto& drive : drives) sum += drive->calls.reads + drive->calls.stats + drive->calls.lists + drive->calls.puts;
    return sum;
  }

  const ring::Ring first;
  std::vector<DriveId> ids;  // in the order of `drives`
  std::vector<BlockRef> blocks;
  Repairer repairer{store, {}};
  Rebalancer rebalancer;
};

TEST_CASE("a rebuild restores every lost shard while another drive is down, and then waits quietly for it") {
  for (const std::size_t failed_max : {std::size_t{1000}, std::size_t{2}}) {
    OutageWorld w(9, failed_max);
    w.drives[5]->faults.down = true;
    w.give_up_first(1);
    REQUIRE(w.blocks_lacking(2) > 10);
    w.start();
    const std::uint64_t work = w.calls_within(3s);
    w.world.run_for(1min);
    CHECK(w.blocks_lacking(2) == 0);
    CHECK(w.rebalancer.progress().waits_for_drives);
    w.world.run_for(2h);
    CHECK(w.calls_within(1h) < 3 * work);
    CHECK_FALSE(w.rebalancer.progress().finished);
    CHECK(w.rebalancer.progress().failed_blocks == 0);
    w.bring_back(5);
    w.world.run_for(20s);
    CHECK(w.rebalancer.progress().finished);
    CHECK_FALSE(w.rebalancer.progress().waits_for_drives);
    CHECK(w.is_tidy());
    CHECK(w.metadata.intents().empty());
  }
}

TEST_CASE("blocks that also have a shard on a drive that is down are rebuilt first") {
  OutageWorld w;
  w.drives[5]->faults.down = true;
  w.give_up_first(1);
  const auto safer = [&] {
    return std::ranges::count_if(w.blocks, [&](const BlockRef& ref) {
      const auto has_shard = [&](const auto& held) { return held.first.block == ref.id; };
      return w.lacking(ref) == 1 && std::ranges::none_of(w.drives[5]->shards(), has_shard);
    });
  };
  const auto before = safer();
  REQUIRE(before > 10);
  for (auto& drive : w.drives) drive->faults.delay_min = drive->faults.delay_max = 10ms;
  w.start();
  for (int i = 0; i < 5000 && w.blocks_lacking(2) != 0; ++i) w.world.run_for(5ms);
  CHECK(w.blocks_lacking(2) == 0);
  CHECK(safer() == before);
}

TEST_CASE("a replaced drive is rebuilt to the end while a drive is down whose shards stay") {
  OutageWorld w(6);
  std::vector<ring::Drive> members = w.first.drives();
  members[0].id = w.ids.emplace_back(DriveId::random(w.world.rng()));
  w.drives.push_back(std::make_unique<FakeShardStore>(&w.world.clock(), &w.world.rng()));
  w.drives[3]->faults.down = true;
  w.change_ring(members, {0});
  w.start();
  w.world.run_for(1min);
  CHECK(w.rebalancer.progress().finished);
  w.bring_back(3);
  CHECK(w.is_tidy());
}

TEST_CASE("a drain keeps the shards whose new drive is down, and does not end") {
  OutageWorld w;
  std::vector<ring::Drive> members = w.first.drives();
  members[0].weight = 0;
  const std::size_t held = w.drives[0]->shards().size();
  w.drives[5]->faults.down = true;
  w.change_ring(members, {});
  w.start();
  w.world.run_for(10min);
  CHECK(w.blocks_lacking(2) == 0);
  CHECK_FALSE(w.drives[0]->shards().empty());
  CHECK(w.drives[0]->shards().size() < held / 2);
  CHECK_FALSE(w.rebalancer.progress().finished);
  w.bring_back(5);
  w.world.run_for(20s);
  CHECK(w.rebalancer.progress().finished);
  CHECK(w.drives[0]->shards().empty());
  CHECK(w.is_tidy());
}

TEST_CASE("blocks on awaited nodes are unavailable, and are lost only when those are given up") {
  OutageWorld w;
  w.give_up_first(3, true);
  const auto unreadable = w.blocks_lacking(3);
  REQUIRE(unreadable != 0);
  const BlockRef ref = *std::ranges::find_if(w.blocks, [&](const BlockRef& each) { return w.lacking(each) == 3; });
  CHECK(w.read(ref.manifest).error().code == Errc::unavailable);
  w.start();
  w.world.run_for(3h);
  CHECK(w.blocks_lacking(0) == std::ssize(w.blocks) - unreadable);
  CHECK(w.rebalancer.progress().waits_for_drives);
  CHECK(w.rebalancer.progress().failed_blocks == 0);
  CHECK_FALSE(w.rebalancer.progress().finished);
  CHECK(w.repairer.take_unrepairable().empty());
  w.give_up_first(3);
  w.world.run_for(1min);
  CHECK(w.read(ref.manifest).error().code == Errc::corrupt);
  CHECK(w.rebalancer.progress().finished);
  CHECK(std::cmp_equal(w.rebalancer.progress().failed_blocks, unreadable));
}

TEST_CASE("repair begins with blocks that have a shard on a drive that is down, and seldom retries what needs that drive") {
  OutageWorld w;
  w.drives[5]->faults.down = w.drives[6]->faults.down = true;
  w.world.run(w.placement.refresh(Context()));
  for (const BlockRef& ref : w.blocks) {
    const bool is_down = w.home_drive(ref.id, 0).faults.down;
    if (ref.copies || is_down) continue;
    w.home_drive(ref.id, 0).lose(w.key(ref.id, 0));
    w.store.core().repairs.add(ref, 0);
  }
  const auto unreadable = w.blocks_lacking(3);
  REQUIRE(unreadable != 0);
  const auto is_bare = [&](const BlockRef& ref) { return w.lacking(ref) == 2 && !w.home_drive(ref.id, 0).has(w.key(ref.id, 0)); };
  const auto is_safer = [&](const BlockRef& ref) {
    return w.lacking(ref) == 1 && !w.home_drive(ref.id, 0).has(w.key(ref.id, 0));
  };
  const auto safer = std::ranges::count_if(w.blocks, is_safer);
  REQUIRE(safer > 2);
  w.store.core().pace.set_rate(150'000);
  w.repairer.start(w.world.executor());
  for (int i = 0; i < 1000 && std::ranges::any_of(w.blocks, is_bare); ++i) w.world.run_for(200ms);
  CHECK(std::ranges::count_if(w.blocks, is_safer) >= safer - 1);
  w.world.run_for(2h);
  CHECK(std::cmp_less(w.calls_within(1h), 100 * unreadable));
  w.bring_back(5);
  w.bring_back(6);
  w.world.run_for(2min);
  CHECK(w.is_tidy());
}

}  // namespace
}  // namespace gabion::test
