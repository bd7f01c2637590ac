// The block index: its rows under random commands, and the walks, rebalances and backfills that use it across groups.
#include <catch2/generators/catch_generators.hpp>

#include "common/log.h"
#include "common/planted_bugs.h"
#include "maintenance/blocks/block_indexer.h"
#include "maintenance/blocks/block_walk.h"
#include "maintenance/garbage/orphan_candidates.h"
#include "maintenance/rebalance/census.h"
#include "maintenance/rebalance/rebalance.h"
#include "maintenance/repair/missing_shards.h"
#include "tests/unit/metadata/group_machine.h"
#include "tests/unit/metadata/random_commands.h"
#include "tests/unit/routed/copy_world.h"
#include "tests/unit/routed/merging.h"

namespace gabion::metadata::test {
namespace {

Command index_step(std::uint64_t epoch, std::uint32_t limit) {
  Command command;
  command.mutable_index_blocks()->set_epoch(epoch);
  command.mutable_index_blocks()->set_limit(limit);
  return command;
}

void erase_other_rows(KvStore& store, const std::string& prefix) {
  Changes changes;
  const auto rows = store.iterate(Table::other, keys::successor(prefix));
  for (rows->seek(prefix); rows->valid(); rows->next()) changes[static_cast<std::size_t>(Table::other)][std::string(rows->key())];
  REQUIRE(store.write(changes));
}

bool has_usable_index(const reads::State& state, std::uint64_t epoch = 0) {
  BlockRequest request;
  request.set_limit(1);
  request.set_epoch(epoch);
  return reads::blocks(state, request).value().usable();
}

struct IndexWorld : CopyWorld {
  explicit IndexWorld(Start start = Start::upgraded) : CopyWorld(start) {
    log::set_level(log::Level::error);
    groups.before_read = [this](ReadRequest read) { return note_read(std::move(read)); };
  }
  task<void> note_read(ReadRequest read) {
    scans += read.has_manifests() ? 1 : 0;
    if ((read.has_blocks() || read.has_manifests()) && on_index_read) on_index_read();
    co_return;
  }
  // Objects of group 0 with 50 blocks each, but no shards.
  std::set<BlockId> add_manifests(int count, const std::string& prefix = "") {
    std::set<BlockId> ids;
    for (int i = 0; i < count; ++i) {
      Command command = put_blocks(bucket, prefix + std::to_string(i), "", 50);
      Manifest& manifest = *command.mutable_put_object()->mutable_manifest();
      manifest.clear_blocks();
      for (int n = 0; n < 50; ++n) {
        Block& block = *manifest.add_blocks();
        block.set_id(std::string(ids.insert(BlockId::random(world.rng())).first->raw()));
        block.set_length(1);
      }
      REQUIRE(groups.at(0).apply(command).outcome() == APPLIED);
    }
    return ids;
  }
  std::set<BlockId> walk(const BlockRanges& ranges, BlockQuery query = {}) {
    std::set<BlockId> ids;
    for (BlockWalk blocks(gateway.metadata(), 0, ranges, query); !blocks.done();) {
      const BlockWalk::Page page = world.run(blocks.next({})).value();
      entries += page.entries;
      for (const BlockWalk::Found& each : page.found) ids.insert(each.block.id);
    }
    return ids;
  }
  void fill() {
    for (char letter = 'a'; letter <= 'z'; ++letter) {
      for (const int length : {1, 2, 3}) put_bytes(names.emplace_back(length, letter), text_of(20'000));
    }
  }
  BlockId block_of(const std::string& key) { return *BlockId::from_raw(get(bucket, key).value().manifest.blocks(0).id()); }
  // A light one, which gets few partitions.
  void add_drive(double weight = 0.3) {
    const auto view = placement.view();
    std::vector<ring::Drive> members = view->ring->drives();
    members.push_back({.id = DriveId::random(world.rng()), .weight = weight, .domain = members[0].domain});
    Placement::Layout layout;
    layout.ring = *ring::build(*view->ring, members, kProfile.total(), view->ring->partition_bits() + 2);
    layout.previous = {*view->ring};
    for (const auto& older : view->previous) layout.previous.push_back(*older);
    for (const Placement::Member& member : view->drives) layout.drives.push_back({member.id, member.store});
    layout.drives.push_back({members.back().id, drives.emplace_back(std::make_unique<FakeShardStore>()).get()});
    placement.update(std::move(layout));
  }
  std::size_t misplaced() {
    const auto view = placement.view();
    return std::ranges::count_if(names, [&](const std::string& key) {
      const BlockId block = block_of(key);
      for (unsigned shard = 0; shard < kProfile.total(); ++shard) {
        auto* const home =
            static_cast<FakeShardStore*>(view->drives[view->ring->row(view->ring->partition_of(block))[shard]].store);
        if (!home->has({block, static_cast<std::uint8_t>(shard)})) return true;
      }
      return false;
    });
  }
  // Returns the number of blocks that it checked.
  std::uint64_t rebalance(Share share = {}, const std::function<void()>& late_writers = [] {}) {
    Repairer repairer(store, {});
    Rebalancer rebalancer(store, repairer, {});
    repairer.start(world.executor());
    rebalancer.start(world.executor());
    RebalanceWork work{
        .job = 1, .epoch = placement.view()->epoch(), .share = share, .writers_settled = false, .by_partition = true};
    rebalancer.assign(work);
    world.run_for(std::chrono::minutes(1));
    late_writers();
    work.writers_settled = true;
    rebalancer.assign(work);
    world.run_for(std::chrono::minutes(1));
    world.run(rebalancer.stop());
    world.run(repairer.stop());
    CHECK(rebalancer.progress().finished);
    return rebalancer.progress().blocks_done;
  }

  const BlockRanges everything{{0, UINT64_MAX}};
  std::vector<std::string> names;
  std::size_t scans = 0, entries = 0;
  std::function<void()> on_index_read;
};

}  // namespace

TEST_CASE("a backfill among random commands, restarts and a split ends with exactly the rows of the stored blocks") {
  SeededRng rng(GENERATE(1, 2, 3, 4));
  RandomCommands commands(rng, rng.below(2) == 0);
  GroupMachine parent;
  const auto run = [&](GroupMachine& group, int count) {
    for (int i = 0; i < count; ++i) {
      const Command command = commands.next();
      commands.note(command, group.apply(command));
    }
  };
  run(parent, 400);
  CHECK(parent.outcome(index_step(0, 1)) == STALE);
  CHECK(count_rows(parent.store(), Table::other, keys::all_indexed_blocks()) == 0);
  parent.apply(raise_level(kNewestLevel));
  REQUIRE(has_usable_index(parent.state()));
  check_block_index(parent.store());

  erase_other_rows(parent.store(), keys::all_indexed_blocks());
  erase_other_rows(parent.store(), keys::block_index_state());
  REQUIRE(parent.apply(index_step(0, 5)).more());
  GroupMachine child = parent.split(1, keys::rows_from(1, "c"));
  for (GroupMachine* const group : {&parent, &child}) {
    while (group->apply(index_step(0, 2)).more()) {
      REQUIRE_FALSE(has_usable_index(group->state()));
      run(*group, 8);
      if (rng.below(10) == 0) group->open();
      if (rng.below(20) == 0) group->trim();
    }
    REQUIRE(has_usable_index(group->state()));
    check_block_index(group->store());
  }
}

TEST_CASE("a pass for a new epoch restores lost rows, and writers cannot outrun it") {
  IndexWorld w;
  const auto stored = w.add_manifests(4);
  REQUIRE(w.commit(index_step(6, 1)).more());
  erase_other_rows(w.groups.at(0).store(), keys::all_indexed_blocks());
  const BlockQuery fresh{.kind = BlockQuery::Kind::referenced, .epoch = 7};
  CHECK(w.walk(w.everything, fresh) == stored);
  for (int step = 0; w.commit(index_step(7, 1)).more(); ++step) {
    REQUIRE(step < 4);
    for (const char* const key : {"x", "y"}) w.commit(put(w.bucket, key + std::to_string(step), "inline"));
  }
  w.scans = 0;
  CHECK(w.walk(w.everything, fresh) == stored);
  CHECK(w.scans == 0);
}

TEST_CASE("walks scan the manifests until the indexer has completed the index, and then read only their ranges") {
  IndexWorld w(Start::old_data);
  const auto stored = w.add_manifests(70);
  const GroupId child = w.groups.split(w.bucket, "m");
  w.erase("69");
  w.upgrade();
  const auto live = w.walk(w.everything);
  REQUIRE(live.size() == stored.size() - 50);
  w.scans = 0;
  CHECK(w.walk(w.everything, {.kind = BlockQuery::Kind::referenced}) == stored);
  CHECK(w.scans > 0);

  BlockIndexer indexer(w.gateway.metadata(), w.world.clock(), [] { return true; });
  w.groups.lose_one_in = 3;
  w.groups.at(0).fail_next_commit(Error(Errc::internal, "injected"));
  indexer.start(w.world.executor());
  w.world.run_for(std::chrono::minutes(1));
  w.world.run(indexer.stop());
  CHECK(has_usable_index({w.groups.at(child).store(), w.groups.at(child).range()}));

  w.scans = 0;
  CHECK(w.walk(w.everything, {.kind = BlockQuery::Kind::referenced}) == stored);
  w.entries = 0;
  std::set<BlockId> shared;
  for (unsigned worker = 0; worker < 3; ++worker) shared.merge(w.walk(share_of_ranges(w.everything, {worker, 3})));
  CHECK(shared == live);
  CHECK(w.entries == live.size());

  OrphanCandidates local(0, MiB);
  const std::set<BlockId> held{*stored.begin(), *stored.rbegin()};
  for (const BlockId& block : held) local.add(block);
  local.seal();
  CHECK(w.walk(local.ranges(), {.kind = BlockQuery::Kind::referenced}) == held);
  CHECK(w.scans == 0);
}

TEST_CASE("a damaged manifest stops the pass, but not the group") {
  IndexWorld w(Start::old_data);
  const auto stored = w.add_manifests(3);
  KvStore& store = w.groups.at(0).store();
  const Object victim = w.get(w.bucket, "1").value();
  const auto store_row = [&](std::string value) {
    Changes changes;
    changes[static_cast<std::size_t>(Table::manifests)][keys::manifest(victim.version.manifest())] = std::move(value);
    REQUIRE(store.write(changes));
  };
  store_row(GENERATE(std::string("\xff"), std::string(8, '\0')));  // cannot be parsed; bound to another key
  w.upgrade();
  CHECK(w.world.run(index_next_blocks(w.gateway.metadata(), {}, 0, 0, 0)).error().code == Errc::corrupt);
  CHECK_FALSE(has_usable_index({store, kEverything}));
  CHECK(w.commit(put(w.bucket, "new", "inline")).outcome() == APPLIED);
  // The census, which a new level starts, reads the row too. A real replica then gives up this copy of its state.
  const auto census = w.world.run(take_census(
      w.gateway.metadata(), {}, w.groups.state().state, [](std::string_view) { return false; },
      [](std::size_t) { return true; }));
  REQUIRE_FALSE(census.has_value());
  CHECK(census.error().code == Errc::corrupt);

  w.scans = 0;
  store_row(victim.manifest.SerializeAsString());
  CHECK_FALSE(w.world.run(index_next_blocks(w.gateway.metadata(), {}, 0, 0, 0)).value());
  CHECK(w.walk(w.everything) == stored);
  CHECK(w.scans == 0);
}

TEST_CASE("the indexer completes the index of a new leader whose pass had stopped") {
  IndexWorld w(Start::old_data);
  const auto stored = w.add_manifests(3);
  w.upgrade();
  BlockIndexer indexer(w.gateway.metadata(), w.world.clock(), [] { return true; });
  indexer.start(w.world.executor());
  w.world.run_for(std::chrono::minutes(1));
  for (const std::string& rows : {keys::block_index_state(), keys::all_indexed_blocks()}) {
    erase_other_rows(w.groups.at(0).store(), rows);
  }
  w.world.run_for(std::chrono::minutes(10));
  w.world.run(indexer.stop());
  CHECK(w.walk(w.everything) == stored);
  CHECK(w.scans == 0);
}

TEST_CASE("the blocks of a merged range are in the index of its heir") {
  IndexWorld w;
  Merging merging(w);
  w.groups.split(w.bucket, "m");
  w.put_bytes("x", w.text_of(20'000));
  REQUIRE(w.walk(w.everything).empty());
  REQUIRE(merging.age_and_merge() == 1);
  CHECK(w.walk(w.everything) == std::set{w.block_of("x")});
  CHECK(w.scans == 0);
}

TEST_CASE("the shares of the workers leave no gap") {
  const unsigned workers = GENERATE(2, 7, 200);
  const BlockRanges last_two{{0 - 2 * kSmallestPartition, UINT64_MAX}};
  std::uint64_t next = last_two[0].first;
  for (unsigned i = 0; i < 2 * workers; ++i) {
    const BlockRange range = share_of_ranges(last_two, {i % workers, workers}).at(i / workers);
    REQUIRE(range.first == next);
    next = range.last + 1;
  }
  CHECK(next == 0);
}

TEST_CASE("the block index rejects malformed ranges") {
  BlockRequest request;
  request.set_limit(1);
  for (const int bound : GENERATE(std::vector{1}, std::vector{2, 1}, std::vector{3, 4, 1, 2})) request.add_ranges(bound);
  CHECK(reads::blocks(GroupMachine().state(), request).error().code == Errc::invalid);
}

TEST_CASE("the check of a drive") {
  IndexWorld w;
  w.fill();
  const std::set<DriveId> drive{w.placement.view()->ring->drives()[0].id};
  const auto never = [] { return false; };

  SECTION("reads no manifest if nothing is missing") {
    w.groups.before_read = [&](ReadRequest read) -> task<void> {
      w.scans += read.has_manifests() || read.blocks().describe() ? 1 : 0;
      co_return;
    };
    CHECK(w.world.run(queue_missing_shards(w.store.core(), drive, never)).value() == 0);
    CHECK(w.scans == 0);
  }
  SECTION("has queued all repairs up to the position that it reports") {
    const std::size_t held = w.drives[0]->shards().size();
    w.drives[0]->wipe();
    std::uint64_t position = 0;
    const auto reached = [&](std::uint64_t last) -> task<void> {
      position = last;
      co_return;
    };
    const auto is_half_way = [&] { return position > UINT64_MAX / 2; };
    const auto stopped = w.world.run(queue_missing_shards(w.store.core(), drive, is_half_way, {0, UINT64_MAX}, reached));
    REQUIRE(stopped.error().code == Errc::cancelled);
    CHECK(w.world.run(queue_missing_shards(w.store.core(), drive, never, {position + 1, UINT64_MAX}, reached)).value() < held);
    CHECK(position == UINT64_MAX);
    REQUIRE(w.world.run(Repairer(w.store, {}).run_once({})).value());
    CHECK(w.drives[0]->shards().size() == held);
  }
  SECTION("rests while clients suffer") {
    w.world.run(w.store.core().pace.take(0));
    w.store.core().pace.note_client(Pace::Access::read, std::chrono::minutes(1));
    w.world.run_for(std::chrono::microseconds(2'700'000 - w.world.clock().wall() % 1'000'000));  // to the end of a second
    std::optional<Result<std::uint64_t>> result;
    start_task(w.world.executor(), queue_missing_shards(w.store.core(), drive, never), [&](auto found) { result = found; });
    w.world.run_for(std::chrono::milliseconds(250));
    CHECK_FALSE(result.has_value());
    w.world.run_for(std::chrono::minutes(1));
    CHECK(result.value().has_value());
  }
}

TEST_CASE("a rebalance by partition") {
  IndexWorld w;
  w.fill();
  // Few partitions move, so it takes many blocks for some to lie in them.
  for (int i = 0; i < 100; ++i) w.put_bytes(w.names.emplace_back("more" + std::to_string(i)), w.text_of(20'000));
  std::vector<Manifest> uncommitted(150);
  for (Manifest& manifest : uncommitted) manifest = w.write(w.text_of(20'000));
  const bool moves_many = GENERATE(false, true);  // then it reads the manifests in order, instead of the index
  const double weight = moves_many ? 0.4 : 0.05;
  w.add_drive(weight);
  const std::size_t moving = w.misplaced();
  REQUIRE(moving > 0);
  REQUIRE(moving < w.names.size() / 2);

  SECTION("checks only the blocks that move, each at one worker") { CHECK(w.rebalance({0, 2}) + w.rebalance({1, 2}) == moving); }
  SECTION("moves what an earlier ring left unmoved") {
    w.add_drive(weight);
    {
      const PlantedBug bug(Bug::rebalance_last_ring_only);
      w.rebalance();
      CHECK(w.misplaced() > 0);
    }
    w.rebalance();
  }
  SECTION("moves what is committed after its first walk") {
    w.rebalance({}, [&] {
      for (const Manifest& manifest : uncommitted) {
        Command command = put_blocks(w.bucket, w.names.emplace_back(std::to_string(w.names.size())), "", 20'000);
        *command.mutable_put_object()->mutable_manifest() = manifest;
        w.commit(command);
      }
      CHECK(w.misplaced() > 0);
    });
  }
  SECTION("follows a split at any time") {
    const int split_at = GENERATE(1, 2, 3, 4, 5, 6, 8, 11);  // a job may end before the last three
    int reads_left = split_at;
    w.on_index_read = [&] {
      if (--reads_left != 0) return;
      w.groups.trim(w.groups.split(w.bucket, "m"));
      w.groups.trim(0);
    };
    w.rebalance();
    CHECK((w.groups.all().size() == 2 || split_at > 5));
  }
  SECTION("fills a drive whose losses are then found without a scan") {
    w.rebalance();
    const auto view = w.placement.view();
    const auto added = std::ranges::find(view->drives, w.drives.back().get(), &Placement::Member::store);
    const std::size_t held = w.drives.back()->shards().size();
    w.drives.back()->wipe();
    const auto scans = w.scans;
    CHECK(w.world.run(queue_missing_shards(w.store.core(), {added->id}, [] { return false; })).value() == held);
    CHECK(w.scans == scans);
    CHECK(w.world.run(Repairer(w.store, {}).run_once({})).value());
  }
  CHECK(w.misplaced() == 0);
  CHECK((w.scans != 0) == moves_many);
}

TEST_CASE("a walk in order is not stopped by a damaged manifest outside its ranges") {
  IndexWorld w;
  const std::set<BlockId> blocks = w.add_manifests(3);
  Changes changes;
  changes[static_cast<std::size_t>(Table::manifests)][keys::manifest(manifest_id(0, 0) + 1000)] = "\xff\xff";
  REQUIRE(w.groups.at(0).store().write(changes));
  CHECK(w.walk({{0, UINT64_MAX}}, {.in_order = true}) == blocks);
}

TEST_CASE("a walk in order leaves the manifests that are made meanwhile to the next walk") {
  IndexWorld w;
  const std::set<BlockId> first = w.add_manifests(3);
  std::set<BlockId> later;
  w.on_index_read = [&] {
    if (w.scans == 1) later = w.add_manifests(1, "later");
  };
  const BlockRanges all{{0, UINT64_MAX}};
  BlockWalk blocks(w.gateway.metadata(), 0, all, {.in_order = true});
  std::size_t found = 0;
  while (!blocks.done()) found += w.world.run(blocks.next({})).value().found.size();
  CHECK(found == first.size());
  CHECK(later.size() == 50);
  CHECK(w.walk(all, {.after = blocks.covered(), .in_order = true}) == later);
}

}  // namespace gabion::metadata::test
