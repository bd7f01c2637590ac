// A scrub by the block index: what it reads of the metadata, and how it fares with restarts, merges and lost rows.
#include <catch2/generators/catch_generators.hpp>

#include "common/log.h"
#include "maintenance/blocks/block_indexer.h"
#include "maintenance/rebalance/rebalance.h"
#include "maintenance/scrub/scrub.h"
#include "tests/support/fakes/fake_checkable_drive.h"
#include "tests/unit/routed/copy_world.h"
#include "tests/unit/routed/merging.h"

namespace gabion::metadata::test {
namespace {

constexpr std::size_t kScrubbedObjects = 100;

struct ScrubbedWorld : CopyWorld {
  ScrubbedWorld() {
    log::set_level(log::Level::error);
    groups.before_read = [this](ReadRequest read) { return note_read(std::move(read)); };
    for (std::size_t i = 0; i < kScrubbedObjects; ++i)
      put_bytes("k" + std::to_string(i), text_of(i % 2 == 0 ? kInlineMax + 1 : 70'000));
    for (const auto& member : placement.view()->drives)
      own.push_back({member.id, member.store, &checks.emplace_back(*member.store)});
  }
  ~ScrubbedWorld() {
    if (scrubber) world.run(scrubber->stop());
  }
  task<void> note_read(ReadRequest read) {
    manifest_reads += read.has_manifests() || read.blocks().describe() ? 1 : 0;
    co_return;
  }
  void start_scrubber() {
    if (scrubber) world.run(scrubber->stop());
    scrubber.emplace(store, repairer, Scrubber::ScrubOptions{.objects = &objects, .shards_at_once = 20});
    scrubber->set_drives(own);
    scrubber->assign(ScrubWork{.job = 1, .indexed = true});
    scrubber->start(world.executor());
  }
  std::uint64_t bad_shards() {
    world.run_for(std::chrono::minutes(30));
    REQUIRE(scrubber->progress().finished);
    return scrubber->progress().bad_shards;
  }
  void lose_shard(const std::string& key) {
    const BlockId block = *BlockId::from_raw(get(bucket, key).value().manifest.blocks(0).id());
    for (const auto& drive : drives) drive->lose({block, 1});
  }
  void set_row(Table table, const std::string& key, std::optional<std::string> value) {
    Changes changes;
    changes[static_cast<std::size_t>(table)][key] = std::move(value);
    REQUIRE(groups.at(0).store().write(changes));
  }
  void lose_row(const std::string& key) {
    const Object object = get(bucket, key).value();
    set_row(Table::other, keys::indexed_block(object.manifest.blocks(0).id(), object.version.manifest()), {});
  }
  std::size_t verified() const {
    std::size_t sum = 0;
    for (const auto& drive : checks) sum += drive.verified;
    return sum;
  }

  std::deque<gabion::test::FakeCheckableDrive> checks;
  std::vector<ScrubbedDrive> own;
  metadata::RecordFollower& health = gateway.metadata().follower();
  OpaqueIds version_ids;
  ObjectScrubber objects{store.core(), health, version_ids};
  Repairer repairer{store, {}};
  std::optional<Scrubber> scrubber;
  std::size_t manifest_reads = 0;
};

}  // namespace

TEST_CASE("a scrub reads only the manifests of blocks that lack a shard, even if they lacked their row") {
  ScrubbedWorld w;
  const std::size_t lost = GENERATE(0, 2);
  for (std::size_t i = 0; i < lost; ++i) w.lose_shard("k" + std::to_string(i));
  w.lose_row("k1");
  w.start_scrubber();
  CHECK(w.bad_shards() == lost);
  CHECK(w.manifest_reads == lost);
}

TEST_CASE("a scrub keeps its position and its findings") {
  ScrubbedWorld w;
  Merging merging(w);
  w.groups.split(w.bucket, "m");
  w.put_bytes("x", w.text_of(20'000));
  w.lose_shard("x");
  for (int i = 0; i < 10; ++i) w.lose_shard("k" + std::to_string(i));
  w.store.core().pace.set_rate(50'000);
  w.start_scrubber();
  for (int i = 0; i < 1000 && w.verified() < w.shards() / 2; ++i) w.world.run_for(std::chrono::seconds(1));
  REQUIRE_FALSE(w.scrubber->progress().finished);
  w.world.run(w.scrubber->stop());
  w.scrubber.reset();
  if (GENERATE(false, true)) {
    REQUIRE(w.world.run(w.repairer.run_once({})).has_value());
    REQUIRE(merging.age_and_merge() == 1);
  }
  w.start_scrubber();
  CHECK(w.bad_shards() >= 11);
  CHECK(w.verified() < w.shards() * 5 / 4);
  REQUIRE(w.world.run(w.repairer.flush({})).has_value());
  REQUIRE(w.world.run(w.repairer.run_once({})).has_value());
  CHECK(w.repairer.progress().repaired_shards == 11);
}

TEST_CASE("a drain moves the blocks whose rows were missing") {
  ScrubbedWorld w;
  for (int i = 0; i < 10; ++i) w.lose_row("k" + std::to_string(i));
  const auto view = w.placement.view();
  std::vector<ring::Drive> members = view->ring->drives();
  members.push_back({.id = DriveId::random(w.world.rng()), .domain = members[0].domain});
  members[0].weight = 0;
  Placement::Layout layout;
  layout.ring = *ring::build(*view->ring, members, kProfile.total(), view->ring->partition_bits());
  layout.previous = {*view->ring};
  for (const Placement::Member& member : view->drives) layout.drives.push_back({member.id, member.store});
  layout.drives.push_back({members.back().id, w.drives.emplace_back(std::make_unique<FakeShardStore>()).get()});
  w.placement.update(std::move(layout));
  Rebalancer rebalancer(w.store, w.repairer, {});
  rebalancer.start(w.world.executor());
  rebalancer.assign(RebalanceWork{.job = 1, .epoch = w.placement.view()->epoch(), .share = {}, .by_partition = true});
  w.world.run_for(std::chrono::minutes(1));
  w.world.run(rebalancer.stop());
  CHECK(w.drives[0]->shards().empty());
}

TEST_CASE("a pass that stops at a damaged row raises an alarm until it has ended") {
  ScrubbedWorld w;
  const Object victim = w.get(w.bucket, "k1").value();
  w.set_row(Table::manifests, keys::manifest(victim.version.manifest()), "\xff");
  REQUIRE(w.world.run(index_next_blocks(w.gateway.metadata(), {}, 0, 0, 0, 1)).error().code == Errc::corrupt);
  BlockIndexer indexer(w.gateway.metadata(), w.world.clock(), [] { return true; });
  indexer.start(w.world.executor());
  const auto alarms = [&] {
    w.world.run_for(std::chrono::minutes(1));
    return w.world.run(w.health.count({}, std::string(kIndexAlarmRecord))).value();
  };
  CHECK(alarms() == 1);
  w.set_row(Table::manifests, keys::manifest(victim.version.manifest()), victim.manifest.SerializeAsString());
  CHECK(alarms() == 0);
  w.world.run(indexer.stop());
}

}  // namespace gabion::metadata::test
