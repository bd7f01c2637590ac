// Three nodes collect the same groups while clients write, copy, deduplicate, re-encode and delete. Groups split, merge, are
// upgraded and become unreachable; requests stall for longer than the grace period, and responses are lost. No stored manifest
// may lose a shard, and at the end nothing may remain. GABION_SIM_SEEDS runs that many seeds, from GABION_SIM_FIRST on.
#include "common/planted_bugs.h"
#include "tests/support/sim/seeds.h"
#include "tests/unit/routed/link_world.h"

namespace gabion::metadata::test {
namespace {

class CollectionSimulation : LinkWorld {
 public:
  explicit CollectionSimulation(std::uint64_t seed)
      : LinkWorld(seed, seed % 3 == 0 ? Start::old_data : Start::upgraded), sample_(write(text_of(20'000))) {
    groups.slowest = std::chrono::milliseconds(20);
    groups.lose_one_in = 30;
    groups.before_read = [this](ReadRequest) { return stall(); };
    groups.before_commit = [this](Command) { return stall(); };
  }

  // What went wrong; empty if nothing did.
  std::string run() {
    std::vector<task<Result<void>>> work;
    for (int node = 0; node < kNodes; ++node) {
      work.push_back(run_client());
      work.push_back(run_collector(node));
    }
    work.push_back(run_events());
    world.run(gather(std::move(work)));
    check_shards();
    return violation_.empty() ? find_leftovers() : violation_;
  }

 private:
  static constexpr int kNodes = 3, kKeys = 12, kSteps = 70;

  std::uint64_t below(std::uint64_t bound) { return world.rng().below(bound); }
  std::string any_key() { return {static_cast<char>('a' + below(kKeys))}; }
  GroupId any_group() { return groups.all()[below(groups.all().size())]; }
  task<void> pause(std::uint64_t seconds) { co_await world.clock().sleep(std::chrono::milliseconds(below(seconds * 1000))); }
  task<void> stall() {
    if (clients_ != 0 && below(60) == 0) co_await pause(90);
  }
  task<Result<CommandResult>> send(Command command) { return gateway.metadata().commit(Context(), std::move(command)); }

  // Its block has one shard, on the first drive.
  task<Manifest> new_manifest() {
    Manifest manifest = sample_;
    const BlockId block = BlockId::random(world.rng());
    manifest.mutable_blocks(0)->set_id(std::string(block.raw()));
    const auto stored = co_await drives[0]->put(Context(), {block, 0}, {Bytes::copy_of("shard")});
    REQUIRE(stored.has_value());
    co_return manifest;
  }

  task<Result<CommandResult>> write_object(bool deduplicates) {
    Command command = put(bucket, any_key(), "");
    PutObject& object = *command.mutable_put_object();
    object.mutable_version()->set_size(sample_.size());
    *object.mutable_manifest() = co_await new_manifest();
    if (!deduplicates) co_return co_await send(command);
    Command keep;
    KeepBlock& block = *keep.mutable_keep_block();
    block.set_bucket(bucket);
    block.set_key(object.key());
    block.set_write(text_of(16));
    block.set_fingerprint(std::string(32, static_cast<char>(below(2))));
    block.set_domain("tenant");
    block.set_length(static_cast<std::uint32_t>(sample_.size()));
    block.mutable_manifest()->Swap(object.mutable_manifest());
    CO_TRY(const auto kept, co_await send(keep));
    object.mutable_manifest()->set_size(sample_.size());
    object.mutable_manifest()->set_write(block.write());
    Slice& slice = *object.mutable_manifest()->add_slices();
    slice.set_manifest(kept.manifest());
    slice.set_length(sample_.size());
    co_return co_await send(command);
  }

  task<Result<CommandResult>> client_step() {
    const std::string key = any_key();
    const auto source = co_await gateway.metadata().object(Context(), bucket, key, Metadata::With::manifest);
    if (!source) co_return co_await write_object(below(4) == 0);
    Command command;
    if (below(8) == 0) {
      command.set_group(source->group);
      command.mutable_replace_blocks()->set_manifest(source->version.manifest());
      command.mutable_replace_blocks()->set_contents(source->manifest.contents());
      *command.mutable_replace_blocks()->mutable_blocks() = co_await new_manifest();
      co_return co_await send(command);
    }
    if (below(5) != 0) {
      command = copy(bucket, any_key(), source->version);
      command.mutable_put_object()->mutable_share()->set_group(source->group);
      auto copied = co_await send(command);
      if (below(2) == 0) co_return copied;
    }
    co_return co_await send(remove(bucket, key));
  }

  task<Result<void>> run_client() {
    for (int step = 0; step < kSteps && violation_.empty(); ++step) {
      co_await pause(30);
      const auto done = co_await client_step();
      if (done) check_shards();
    }
    --clients_;
    co_return Result<void>();
  }

  // A full store has the shortest grace period.
  task<Result<void>> run_collector(int node) {
    Collector own(store, {.moved_grace = std::chrono::minutes(node == 2 ? 30 : 0),
                          .loan_age = std::chrono::minutes(1),
                          .kept_age = std::chrono::minutes(1),
                          .batch = 3,
                          .round_batches = 2,
                          .is_full = [] { return true; }});
    while (clients_ != 0) {
      co_await pause(20);
      if (!is_upgraded) continue;
      const auto done = co_await own.run_once(Context());
      if (done) check_shards();
    }
    co_return Result<void>();
  }

  task<void> split_slowly() {
    const auto child = groups.all().size() < 6 ? groups.decide(cluster::boundary_at(bucket, any_key())) : std::nullopt;
    if (!child) co_return;
    co_await pause(10);
    groups.carry_out(*child);
    co_await pause(10);
    groups.finish(*child);
  }

  task<Result<void>> run_events() {
    for (int step = 0; clients_ != 0; ++step) {
      co_await pause(30);
      groups.unreachable.clear();
      if (below(6) == 0) groups.unreachable.insert(any_group());
      if (below(3) == 0) co_await split_slowly();
      groups.trim(any_group());
      if (step > 20 && step < 25) raise_group(any_group());
      if (step == 25) upgrade();
      const ClusterState state = groups.state().state;
      if (!is_upgraded || state.ranges_size() < 4) continue;
      const int target = static_cast<int>(below(state.ranges_size() - 1));
      merge(state.ranges(target + 1).group(), state.ranges(target).group());
    }
    co_return Result<void>();
  }

  void check_shards() {
    for (const GroupId group : groups.all()) {
      const auto stored = reads::manifests(groups.at(group).store(), 0, SIZE_MAX).value();
      for (const auto& [id, manifest] : stored) {
        if (manifest.blocks().empty()) continue;
        const BlockId block = *BlockId::from_raw(manifest.blocks(0).id());
        committed_.insert(block);
        if (!drives[0]->has({block, 0})) violation_ = fmt::format("manifest {:x} of group {} was erased", id, group);
      }
    }
  }

  std::string find_leftovers() {
    groups.unreachable.clear();
    groups.lose_one_in = 0;
    upgrade();
    trim_all();
    for (char key = 'a'; key < 'a' + kKeys; ++key) erase({key});
    world.run_for(std::chrono::hours(25));
    collect_all();
    const auto blocks = std::ranges::count_if(committed_, [this](const BlockId& block) { return drives[0]->has({block, 0}); });
    const auto links = link_rows().size();
    if (blocks == 0 && queued() == 0 && links == 0) return {};
    return fmt::format("{} blocks, {} entries and {} link rows remain", blocks, queued(), links);
  }

  const Manifest sample_;
  int clients_ = kNodes;
  std::set<BlockId> committed_;
  std::string violation_;
};

}  // namespace

TEST_CASE("collection under faults erases all garbage and nothing else") {
  const std::uint64_t first = gabion::test::number_from("GABION_SIM_FIRST", 1);
  const std::uint64_t count =
      gabion::test::number_from("GABION_SIM_SEEDS", 6 * gabion::test::number_from("GABION_SIM_FACTOR", 1));
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    INFO("GABION_SIM_FIRST=" << seed << " GABION_SIM_SEEDS=1");
    CHECK(CollectionSimulation(seed).run() == "");
  }
}

TEST_CASE("collection under faults shows planted bugs") {
  for (const Bug bug : {Bug::collect_shared, Bug::collect_without_traces, Bug::collect_out_of_order}) {
    const PlantedBug mistake(bug);
    std::uint64_t seed = 1;
    while (seed < 50 && CollectionSimulation(seed).run().empty()) ++seed;
    CHECK(seed < 50);
  }
}

}  // namespace gabion::metadata::test
