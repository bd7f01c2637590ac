#include "maintenance/repair/missing_shards.h"

#include <algorithm>
#include <map>

#include "gateway/data/group_walk.h"
#include "gateway/data/shard_presence.h"
#include "maintenance/blocks/block_walk.h"
#include "maintenance/blocks/record_repairs.h"
#include "metadata/block_index.pb.h"

namespace gabion::gateway::data {
namespace {

constexpr int kIntentsInCommand = 500;
constexpr Duration kComparisonStepTime = std::chrono::seconds(3);
constexpr Duration kQueueSearchInterval = std::chrono::minutes(10);  // a third of the grace period of copied blocks
constexpr int kQueueSearchRest = 10;                                 // times as long as the last one took
constexpr std::uint64_t kShardsInStep = 128 * 1024, kComparisonStepsMin = 16;
constexpr std::size_t kShardsInListing = 1024, kSuspectBlocksMax = 1024;

using BlockVisitor = std::function<task<Result<void>>(const BlockWalk::Page&)>;

Context comparison_step(const Core& core) {
  Context ctx;
  ctx.deadline = core.deps.clock.now() + kComparisonStepTime;
  return ctx;
}

task<Result<void>> for_blocks_in(Core& core, BlockRanges ranges, const BlockVisitor& visit) {
  GroupWalk groups(core.deps.metadata);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(comparison_step(core)));
    if (!group) co_return Result<void>();
    for (BlockWalk blocks(core.deps.metadata, *group, ranges, {}); !blocks.done();) {
      CO_TRY(const auto page, co_await blocks.next(comparison_step(core)));
      CO_CHECK(co_await visit(page));
    }
  }
}

// The parts of `ranges` within `limits`. Neighbours are joined.
BlockRanges clip_ranges(const BlockRanges& ranges, BlockRange limits) {
  BlockRanges clipped;
  for (const BlockRange& range : ranges) {
    const BlockRange part{std::max(range.first, limits.first), std::min(range.last, limits.last)};
    if (part.first > part.last) continue;
    if (clipped.empty() || clipped.back().last + 1 != part.first) clipped.push_back(part);
    clipped.back().last = part.last;
  }
  return clipped;
}

// Goes through the block ids in steps. Each lists the drives' shards in its range, and compares them with the block index of
// every group. It reads a manifest only where a shard seems to be missing.
class MissingShardSearch {
 public:
  MissingShardSearch(Core& core, std::set<DriveId> drives, std::function<bool()> stopping)
      : core_(core), drives_(std::move(drives)), stopping_(std::move(stopping)), queues_searched_(core.deps.clock.now()) {}

  task<Result<std::uint64_t>> run(BlockRange range, std::function<task<void>(std::uint64_t)> reached) {
    const BlockRanges partitions = partitions_on(*core_.deps.placement.view()->ring, drives_);
    const std::uint64_t width = co_await step_width();
    unfinished_ = range;
    for (std::uint64_t first = range.first;;) {
      // Without an index, every step would scan all manifests.
      CO_TRY(const bool indexed, co_await are_groups_indexed());
      const BlockRange step{first, indexed ? first + std::min(width, range.last - first) : range.last};
      unfinished_.last = step.last;
      CO_CHECK(co_await search_ranges(clip_ranges(partitions, step), indexed));
      if (needs_queues_ && (step.last == range.last || core_.deps.clock.now() >= queues_due_)) {
        CO_CHECK(co_await search_queues());
        needs_queues_ = false;
      }
      CO_CHECK(co_await commit());
      first = step.last + 1;
      if (!needs_queues_) unfinished_.first = first;
      if (!needs_queues_ && reached) co_await reached(step.last);
      if (step.last == range.last) co_return found_;
    }
  }

 private:
  // Deadlines are set only after this.
  task<Result<void>> wait_for_pace() {
    if (!stopping_()) co_await core_.pace.take(0, Pace::Work::urgent);
    if (!stopping_()) co_return Result<void>();
    co_return Error(Errc::cancelled, "the node is stopping");
  }

  task<std::uint64_t> step_width() {
    const auto view = core_.deps.placement.view();
    std::uint64_t shards = 0;
    for (std::size_t i = 0; i < view->drives.size(); ++i) {
      if (!view->up(i) || !drives_.contains(view->drives[i].id)) continue;
      const auto status = co_await view->drives[i].store->status(comparison_step(core_));
      shards += status ? status->shards : 0;
    }
    co_return UINT64_MAX / std::max(kComparisonStepsMin, shards / kShardsInStep);
  }

  task<Result<bool>> are_groups_indexed() {
    CO_TRY(const auto groups, co_await core_.deps.metadata.groups(comparison_step(core_)));
    metadata::BlockRequest request;
    request.set_limit(1);
    for (const metadata::GroupId group : groups) {
      CO_TRY(const auto page, co_await core_.deps.metadata.blocks(comparison_step(core_), group, request));
      if (!page.usable()) co_return false;
    }
    co_return true;
  }

  task<Result<void>> search_ranges(BlockRanges ranges, bool indexed) {
    if (ranges.empty()) co_return Result<void>();
    for (const DriveId& drive : drives_) {
      listed_[drive].clear();
      if (indexed) CO_CHECK(co_await list_drive(drive, {ranges.front().first, ranges.back().last}));
    }
    needs_queues_ = needs_queues_ || !indexed;
    for (GroupWalk groups(core_.deps.metadata);;) {
      CO_TRY(const auto group, co_await groups.next(comparison_step(core_)));
      if (!group) co_return Result<void>();
      CO_CHECK(co_await search_group(*group, ranges));
    }
  }

  // A drive that is down lists nothing, so the search fails at its first block.
  task<Result<void>> list_drive(DriveId id, BlockRange range) {
    const auto view = core_.deps.placement.view();
    const auto drive = view->find(id);
    if (!drive || !view->up(*drive)) co_return Result<void>();
    std::vector<chunkserver::ShardKey>& keys = listed_[id];
    for (std::optional<chunkserver::ShardKey> from({range.first_block(), 0}); from;) {
      CO_CHECK(co_await wait_for_pace());
      CO_TRY(const auto page, co_await view->drives[*drive].store->list(comparison_step(core_), *from, kShardsInListing));
      for (const chunkserver::ShardInfo& shard : page.shards) {
        if (load_be64(shard.key.block.bytes.data()) > range.last) co_return Result<void>();
        keys.push_back(shard.key);
      }
      from = page.more ? next_key(page.shards.back().key) : std::nullopt;
    }
    co_return Result<void>();
  }

  task<Result<void>> search_group(metadata::GroupId group, BlockRanges ranges) {
    std::set<BlockId> suspects;
    for (BlockWalk blocks(core_.deps.metadata, group, ranges, {.kind = BlockQuery::Kind::estimate}); !blocks.done();) {
      CO_CHECK(co_await search_page(blocks, suspects));
      if (blocks.done() || suspects.size() >= kSuspectBlocksMax) {
        CO_CHECK(co_await search_suspects(group, std::exchange(suspects, {})));
      }
      if (needs_queues_ && core_.deps.clock.now() >= queues_searched_ + kQueueSearchInterval) CO_CHECK(co_await search_queues());
    }
    co_return Result<void>();
  }

  // Looks up the shards of blocks that come with their manifest. Others become suspects unless the drives have listed them.
  task<Result<void>> search_page(BlockWalk& blocks, std::set<BlockId>& suspects) {
    CO_CHECK(co_await wait_for_pace());
    CO_TRY(const auto page, co_await blocks.next(comparison_step(core_)));
    const auto view = core_.deps.placement.view();
    for (const BlockWalk::Found& each : page.found) {
      if (each.block.manifest != 0) {
        if (stopping_()) co_return Error(Errc::cancelled, "the node is stopping");
        CO_TRY(const std::uint64_t missing, co_await search_block(each.block));
        found_ += missing;
        suspects.erase(each.block.id);
      } else if (!each.has_code || !is_listed(*view, each.block)) {
        suspects.insert(each.block.id);
      }
    }
    co_return Result<void>();
  }

  bool is_listed(const Placement::View& view, const BlockRef& block) const {
    for (unsigned shard = 0, shards = BlockLayout(block.profile, 1, block.copies).shards(); shard < shards; ++shard) {
      const auto home = view.home(block, shard);
      const auto keys = home ? listed_.find(view.drives[*home].id) : listed_.end();
      const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
      if (keys != listed_.end() && !std::ranges::binary_search(keys->second, key)) return false;
    }
    return true;
  }

  task<Result<void>> search_suspects(metadata::GroupId group, std::set<BlockId> suspects) {
    BlockRanges ranges;
    for (const BlockId& block : suspects) {
      const std::uint64_t position = load_be64(block.bytes.data());
      if (ranges.empty() || ranges.back().last != position) ranges.push_back({position, position});
    }
    for (BlockWalk blocks(core_.deps.metadata, group, ranges, {}); !blocks.done();)
      CO_CHECK(co_await search_page(blocks, suspects));
    needs_queues_ = needs_queues_ || !suspects.empty();
    co_return Result<void>();
  }

  // An object may move from a group that is searched late to one that was searched early. Its source is then in the GC queue.
  task<Result<void>> search_queues() {
    const TimePoint began = core_.deps.clock.now();
    CO_TRY(const auto groups, co_await core_.deps.metadata.groups(comparison_step(core_)));
    for (std::size_t i = 0; groups.size() > 1 && i < groups.size(); ++i) CO_CHECK(co_await search_queue(groups[i]));
    queues_searched_ = core_.deps.clock.now();
    queues_due_ = queues_searched_ + kQueueSearchRest * (queues_searched_ - began);
    co_return Result<void>();
  }

  task<Result<void>> search_queue(metadata::GroupId group) {
    for (metadata::ManifestId after = 0;;) {
      CO_CHECK(co_await wait_for_pace());
      CO_TRY(auto page, co_await core_.deps.metadata.doomed(comparison_step(core_), group, after, kIntentsInCommand));
      if (page.empty()) co_return Result<void>();
      after = page.back().manifest();
      for (metadata::Doomed& entry : page) {
        if (entry.tier() == 0) CO_CHECK(co_await search_entry(std::move(entry)));
      }
    }
  }

  task<Result<void>> search_entry(metadata::Doomed entry) {
    metadata::Manifest manifest;
    manifest.set_data_shards(entry.data_shards());
    manifest.set_parity_shards(entry.parity_shards());
    manifest.mutable_blocks()->Swap(entry.mutable_blocks());
    for (int i = 0; i < manifest.blocks_size(); ++i) {
      CO_TRY(const BlockRef block, block_ref(manifest, entry.pinned_as() != 0 ? entry.pinned_as() : entry.manifest(), i));
      const std::uint64_t position = load_be64(block.id.bytes.data());
      if (position >= unfinished_.first && position <= unfinished_.last) CO_CHECK(co_await search_block(block));
    }
    co_return Result<void>();
  }

  // Returns the number of missing shards.
  task<Result<std::uint64_t>> search_block(BlockRef block) {
    const auto view = core_.deps.placement.view();
    metadata::RepairIntent intent;
    for (unsigned shard = 0; shard < BlockLayout(block).shards(); ++shard) {
      const auto home = view->home(block, shard);
      if (!home || !drives_.contains(view->drives[*home].id)) continue;
      const Presence presence = co_await find_shard(*view, comparison_step(core_), block, shard, ShardCheck::listed);
      if (presence == Presence::unknown) co_return Error(Errc::unavailable, "a drive does not answer");
      if (presence == Presence::missing) intent.add_shards(shard);
    }
    const auto missing = static_cast<std::uint64_t>(intent.shards_size());
    if (missing == 0) co_return missing;
    intent.set_block(std::string(block.id.raw()));
    intent.set_manifest(block.manifest);
    *repairs_.add_intents() = std::move(intent);
    if (repairs_.intents_size() >= kIntentsInCommand) CO_CHECK(co_await commit());
    co_return missing;
  }

  task<Result<void>> commit() {
    if (repairs_.intents().empty()) co_return Result<void>();
    const auto context = [this] { return comparison_step(core_); };
    co_return co_await record_repairs(core_.deps.metadata, context, std::exchange(repairs_, {}));
  }

  Core& core_;
  const std::set<DriveId> drives_;
  const std::function<bool()> stopping_;
  std::map<DriveId, std::vector<chunkserver::ShardKey>> listed_;  // in this step, ascending
  BlockRange unfinished_;      // from the first step that waits for a search of the queues to the current one
  bool needs_queues_ = false;  // a block without a manifest may lack shards
  TimePoint queues_searched_, queues_due_ = TimePoint::min();
  metadata::AddRepairs repairs_;
  std::uint64_t found_ = 0;
};

// A bit for each shard that waits for repair. A drive may list such a shard although it is bad.
using SuspectShards = std::map<BlockId, std::uint64_t>;

task<Result<SuspectShards>> read_suspect_shards(Core& core, Context ctx) {
  SuspectShards suspects;
  for (GroupWalk groups(core.deps.metadata);;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) co_return suspects;
    for (std::string after;;) {
      if (core.deps.clock.now() >= ctx.deadline) co_return Error(Errc::deadline, "too many repairs are pending");
      CO_TRY(const auto page, co_await core.deps.metadata.repairs(ctx, *group, after, kIntentsInCommand));
      if (page.empty()) break;
      after = page.back().block();
      for (const metadata::RepairIntent& intent : page) {
        std::uint64_t& bits = suspects[BlockId::from_raw(intent.block()).value_or(BlockId{})];
        for (const std::uint32_t shard : intent.shards()) bits |= shard < 64 ? std::uint64_t{1} << shard : 0;
      }
    }
  }
}

// A read-only drive still answers, until it is given up.
Placement::View view_without(const Core& core, const std::set<DriveId>& drives) {
  Placement::View view = *core.deps.placement.view();
  for (Placement::Member& member : view.drives) {
    if (drives.contains(member.id)) member.state = DriveState::failed;
  }
  return view;
}

task<bool> is_lost_with(const Placement::View& view, Context ctx, BlockRef block, const std::set<DriveId>& drives,
                        std::uint64_t suspect) {
  const BlockLayout layout(block);
  bool is_concerned = false;
  unsigned present = 0;
  for (unsigned shard = 0; shard < layout.shards(); ++shard) {
    const auto home = view.home(block, shard);
    is_concerned = is_concerned || (home && drives.contains(view.drives[*home].id));
    for (const std::size_t former : view.former_homes(block, shard)) is_concerned |= drives.contains(view.drives[former].id);
  }
  for (unsigned shard = 0; is_concerned && shard < layout.shards() && present < layout.needed(); ++shard) {
    if ((suspect >> shard & 1) != 0) continue;
    present += co_await find_shard(view, ctx, block, shard, ShardCheck::listed) == Presence::present ? 1 : 0;
  }
  if (!is_concerned || present >= layout.needed()) co_return false;
  co_return (co_await find_holders(view, ctx, block, suspect)).size() < layout.needed();
}

task<Result<void>> count_page(Core& core, Context ctx, const BlockWalk::Page& page, const std::set<DriveId>& drives,
                              const SuspectShards& suspects, std::set<metadata::ManifestId>& lost, LossCount& count) {
  const Placement::View view = view_without(core, drives);
  for (const BlockWalk::Found& each : page.found) {
    if (lost.contains(each.block.manifest)) continue;
    const auto suspect = suspects.find(each.block.id);
    const bool is_lost = co_await is_lost_with(view, ctx, each.block, drives, suspect == suspects.end() ? 0 : suspect->second);
    if (core.deps.clock.now() >= ctx.deadline) break;
    if (!is_lost) continue;
    lost.insert(each.block.manifest);
    ++count.manifests;
    count.bytes += each.manifest_size;
  }
  if (core.deps.clock.now() >= ctx.deadline) co_return Error(Errc::deadline, "the count took too long");
  co_return Result<void>();
}

}  // namespace

task<Result<std::uint64_t>> queue_missing_shards(Core& core, std::set<DriveId> drives, std::function<bool()> stopping,
                                                 BlockRange range, std::function<task<void>(std::uint64_t last)> reached) {
  MissingShardSearch search(core, std::move(drives), std::move(stopping));
  co_return co_await search.run(range, std::move(reached));
}

task<Result<BlockHolders>> find_block_holders(Core& core, Context ctx, metadata::GroupId group, metadata::ManifestId manifest,
                                              BlockId block, std::uint64_t suspect) {
  CO_TRY(const auto stored, co_await core.deps.metadata.manifest(ctx, group, manifest));
  const auto at = std::ranges::find(stored.blocks(), block.raw(), &metadata::Block::id);
  if (at == stored.blocks().end()) co_return Error(Errc::not_found, "the block was replaced");
  CO_TRY(const BlockRef ref, block_ref(stored, manifest, static_cast<int>(at - stored.blocks().begin())));
  const auto view = core.deps.placement.view();
  BlockHolders out{BlockLayout(ref).needed(), {}};
  out.drives = co_await find_holders(*view, ctx, ref, suspect);
  if (core.deps.clock.now() >= ctx.deadline) co_return Error(Errc::deadline, "the drives did not answer in time");
  co_return out;
}

task<LossCount> count_losses(Core& core, Context ctx, std::set<DriveId> drives) {
  LossCount count;
  const auto suspects = co_await read_suspect_shards(core, ctx);
  if (!suspects) co_return count;
  std::set<metadata::ManifestId> lost;
  const BlockVisitor visit = [&](const auto& page) { return count_page(core, ctx, page, drives, *suspects, lost, count); };
  // A drive also holds shards outside its partitions: those that a drain has not moved yet.
  const auto view = core.deps.placement.view();
  BlockRanges ranges = view->previous.empty() ? partitions_on(*view->ring, drives) : all_partitions(*view->ring);
  count.complete = (co_await for_blocks_in(core, std::move(ranges), visit)).has_value();
  co_return count;
}

}  // namespace gabion::gateway::data
