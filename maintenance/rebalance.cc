#include "maintenance/rebalance.h"

#include <algorithm>
#include <climits>

#include "common/log.h"
#include "common/planted_bugs.h"
#include "gateway/data/group_walk.h"
#include "maintenance/block_indexer.h"
#include "maintenance/block_walk.h"
#include "maintenance/coding.h"
#include "maintenance/record_repairs.h"
#include "maintenance/shard_risk.h"
#include "metadata/level.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kBlocksInBatch = 4096;
constexpr std::uint64_t kRebuiltPerLook = 256 * MiB;  // at a drive's free space
constexpr Duration kMoveRetryMax = std::chrono::minutes(1);
constexpr Duration kMoveRetryMaxForDrives = std::chrono::minutes(30);  // their return ends the pause

chunkserver::ShardKey key_of(const BlockRef& block, unsigned shard) { return {block.id, static_cast<std::uint8_t>(shard)}; }

Error ring_changed_in_move() { return {Errc::conflict, "the ring changed while a block was moved"}; }

// The rings before the job's are kept until it ends, so every view has all partitions that the job moves.
BlockRanges ranges_to_settle(const Placement::View& view, const RebalanceWork& work) {
  BlockRanges ranges = work.by_partition ? moved_partitions(view) : BlockRanges();
  if (ranges.empty()) ranges = all_partitions(*view.ring);
  return work.by_partition ? share_of_ranges(ranges, work.share) : ranges;
}

// The index lists blocks in random order, and each then costs a hard disk a seek. So a worker that has a fair part of all blocks
// reads all manifests instead.
bool reads_in_order(const BlockRanges& ranges) {
  constexpr double kPartMin = 1.0 / 8;
  double ids = 0;
  for (const BlockRange& range : ranges) ids += static_cast<double>(range.last - range.first);
  return ids >= kPartMin * static_cast<double>(UINT64_MAX);
}

// Of a block in those ranges. Workers of older releases divide a job by hash.
bool is_own_block(const RebalanceWork& work, const BlockId& block) { return work.by_partition || work.share.owns(block); }

// Of several reasons why a block is not settled, a drive that does not answer says least.
void note_obstacle(std::optional<Error>& obstacle, const Error& error) {
  if (!obstacle || obstacle->code == Errc::unavailable) obstacle = error;
}

}  // namespace

Rebalancer::Rebalancer(BlockStore& store, Repairer& repairer, RebalanceOptions options)
    : core_(store.core()),
      repairer_(repairer),
      options_(options),
      background_(store.core().deps.clock, options.retry) {}

void Rebalancer::start(const Executor& executor) {
  background_.start(executor, [this] { return cycle(); });
}

void Rebalancer::assign(std::optional<Assignment> assignment) {
  if (work_.assign(std::move(assignment))) background_.wake();
}

void Rebalancer::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_rebalance_shards_total", "Shards copied to the drives that the current ring assigns.", "", moved_shards_);
  registry.add("gabion_rebalance_bytes_total", "Bytes of shards copied by rebalancing.", "", moved_bytes_);
  registry.add("gabion_rebalance_strays_total", "Shards removed from their previous drives.", "", strays_);
  registry.add("gabion_rebalance_rebuilt_blocks_total", "Blocks with a missing shard that was reconstructed.", "",
               rebuilt_blocks_);
}

bool Rebalancer::goes_on(const Assignment& begun) const {
  const auto now = work_.current();
  return !background_.stopping() && now && now->continues(begun);
}

task<bool> Rebalancer::may_go_on(const Assignment& begun) {
  while (goes_on(begun)) {
    const auto now = work_.current();
    if (now && !now->paused) co_return true;
    co_await core_.deps.clock.sleep(options_.poll);
  }
  co_return false;
}

task<bool> Rebalancer::wait_for(const Assignment& begun, bool Assignment::* condition) {
  while (goes_on(begun)) {
    const auto now = work_.current();
    if (now && (*now).*condition) co_return true;
    co_await core_.deps.clock.sleep(options_.poll);
  }
  co_return false;
}

task<void> Rebalancer::cycle() {
  const auto begun = work_.current();
  if (!begun || begun->paused || progress().finished) co_return;
  if (core_.deps.placement.view()->epoch() < begun->epoch) co_return;  // the ring has not come yet
  Context ctx;
  ctx.priority = Priority::background;
  if (!retry_.view || !retry_.of.continues(*begun)) retry_ = {*begun, core_.deps.placement.view()};
  Left left;
  const auto done = co_await carry_out(ctx, *begun, left);
  if (done || !goes_on(*begun)) co_return;
  LOG(warn, "rebalance", "rebalance interrupted, will retry", field("job", begun->job), field("error", done.error().message));
  const bool on = co_await wait_to_retry(*begun, left.only_unreachable && done.error().code == Errc::unavailable);
  if (on) background_.wake();
}

void Rebalancer::set_waits_for_drives(const Assignment& begun, bool waits) {
  const auto progress = work_.edit();
  if (progress->job == begun.job && progress->share == begun.share) progress->waits_for_drives = waits;
}

task<bool> Rebalancer::wait_to_retry(const Assignment& begun, bool only_unreachable) {
  const bool needs_drives = only_unreachable && lacks_drives(*core_.deps.placement.view());
  set_waits_for_drives(begun, needs_drives && retry_.pause != Duration(0));  // one failure may be chance
  retry_.pause = std::max(options_.retry, std::min(2 * retry_.pause, needs_drives ? kMoveRetryMaxForDrives : kMoveRetryMax));
  const TimePoint began = core_.deps.clock.now();
  const auto waiting_by = core_.deps.placement.view();
  while (goes_on(begun) && core_.deps.clock.now() < began + retry_.pause) {
    const auto view = core_.deps.placement.view();
    if (has_wait_ended(*retry_.view, *view) || has_wait_ended(*waiting_by, *view)) {
      retry_.pause = options_.retry;
      set_waits_for_drives(begun, false);
    }
    co_await core_.deps.clock.sleep(options_.poll);
  }
  const bool on = co_await may_go_on(begun);
  retry_.view = core_.deps.placement.view();
  co_return on;
}

task<Result<void>> Rebalancer::carry_out(Context ctx, Assignment begun, Left& left) {
  const Error interrupted(Errc::cancelled, "the job was interrupted");
  const bool movers = co_await wait_for(begun, &Assignment::movers_settled);
  if (!movers) co_return interrupted;
  {
    const auto progress = work_.edit();
    *progress = {.job = begun.job, .share = begun.share, .waits_for_drives = progress->waits_for_drives};
  }
  co_await core_.deps.placement.refresh(ctx);  // a drive that no client has used may be down unnoticed
  (void)co_await count(ctx, begun);  // if it fails, the total is known at the end
  co_await settle_urgent(ctx, begun);
  CO_CHECK(co_await rewrite_index_for_drain(ctx, begun));
  Walked walked;
  CO_CHECK(co_await walk(ctx, begun, walked, std::nullopt, left));
  const bool writers = co_await wait_for(begun, &Assignment::writers_settled);
  if (!writers) co_return interrupted;
  CO_CHECK(co_await walk(ctx, begun, walked, std::nullopt, left));
  for (bool more = true; more;) {
    const bool all = co_await settle_left(ctx, begun, walked, std::exchange(left, {}));
    if (!all) co_return interrupted;
    // A group that was divided meanwhile had not all of those any more: the new one has them.
    CO_TRY(more, co_await has_new_group(ctx, walked));
    if (!more) break;
    CO_CHECK(co_await walk(ctx, begun, walked, std::nullopt, left));
  }
  set_waits_for_drives(begun, false);
  const bool repaired = co_await repairs_settled(begun);
  if (!repaired || !goes_on(begun)) co_return interrupted;
  const auto progress = work_.edit();
  // The share may have changed this very moment; then it is another's end.
  if (progress->job == begun.job && progress->share == begun.share) progress->finished = true;
  co_return Result<void>();
}

// A drained drive is wiped on the word of this job, so no row of the index may be missing. A rebuild cannot wait for that.
task<Result<void>> Rebalancer::rewrite_index_for_drain(Context ctx, Assignment begun) {
  const auto view = core_.deps.placement.view();
  const bool drains = std::ranges::any_of(view->ring->drives(), [](const ring::Drive& drive) { return drive.weight == 0; });
  if (!begun.by_partition || !drains || view->drives_lost() != 0) co_return Result<void>();
  CO_TRY(const auto current, co_await core_.deps.metadata.cluster_state(ctx));
  if (current.state.level() < metadata::kLevelIndexedScrub) co_return Result<void>();
  const IndexRewrite rewrite{core_.deps.metadata, core_.deps.clock, begun.job, begun.share, [&] { return may_go_on(begun); }};
  CO_CHECK(co_await rewrite_block_index(ctx, rewrite));
  co_return Result<void>();
}

task<Result<bool>> Rebalancer::has_new_group(Context ctx, const Walked& walked) {
  CO_TRY(const auto groups, co_await core_.deps.metadata.groups(ctx));
  for (const auto& [group, last] : walked) {
    if (!std::ranges::binary_search(groups, group)) co_return Error(Errc::moved, "a metadata group was merged into another");
  }
  co_return std::any_of(groups.begin(), groups.end(), [&](metadata::GroupId group) { return !walked.contains(group); });
}

void Rebalancer::Left::add(Left other, std::size_t limit) {
  failed.insert(failed.end(), other.failed.begin(), other.failed.end());
  lost.insert(lost.end(), other.lost.begin(), other.lost.end());
  only_unreachable = only_unreachable && other.only_unreachable;
  for (; failed.size() > limit; failed.pop_back()) ++forgotten;
  while (lost.size() > limit) lost.pop_back();  // they get no second chance
}

std::optional<unsigned> Rebalancer::Urgent::level_of(const BlockRef& block) const {
  const auto spare = levels.empty() ? std::nullopt : spare_shards(*view, block);
  return spare && levels.contains(*spare) ? spare : std::nullopt;
}

task<bool> Rebalancer::settle_left(Context ctx, Assignment begun, const Walked& walked, Left left) {
  bool second_chance = true;
  for (;;) {
    if (left.failed.empty() && second_chance) {
      second_chance = false;
      left.failed.swap(left.lost);
      const auto progress = work_.edit();
      progress->failed_blocks -= left.failed.size();
      progress->blocks_done -= left.failed.size();
    }
    if (left.failed.empty()) co_return true;
    const bool on = co_await wait_to_retry(begun, std::exchange(left.only_unreachable, true));
    if (!on) co_return false;
    const auto groups = co_await has_new_group(ctx, walked);
    if (!groups && groups.error().code == Errc::moved) co_return false;
    std::map<unsigned, std::deque<Item>> by_spare;
    for (const Item& item : std::exchange(left.failed, {})) {
      by_spare[spare_shards(*retry_.view, item.block).value_or(UINT_MAX)].push_back(item);
    }
    for (auto& [spare, items] : by_spare) {
      Left again = co_await settle_all(ctx, begun, std::move(items));
      left.add(std::move(again), options_.failed_max);
    }
  }
}

task<void> Rebalancer::settle_urgent(Context ctx, Assignment begun) {
  for (const auto& [level, ranges] : urgent_.levels) {
    Walked walked;
    Left left;  // the walk over all blocks looks at these again, and at those that could not be reached
    (void)co_await walk(ctx, begun, walked, level, left);
  }
  work_.edit()->failed_blocks = 0;
}

task<Result<void>> Rebalancer::walk(Context ctx, Assignment begun, Walked& walked, std::optional<unsigned> level, Left& left) {
  std::optional<Error> unanswered;
  GroupWalk groups(core_.deps.metadata);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) break;
    const auto one = co_await walk_group(ctx, begun, *group, walked[*group], level, left);
    if (one) continue;
    if (!goes_on(begun)) co_return one.error();
    unanswered = one.error();  // the blocks of other groups do not wait for this one
  }
  if (unanswered) co_return *unanswered;
  if (level) co_return Result<void>();
  const auto progress = work_.edit();
  progress->blocks_total = progress->blocks_done + left.failed.size() + left.forgotten;
  if (left.forgotten != 0) co_return Error(Errc::unavailable, "many blocks cannot be moved now");
  co_return Result<void>();
}

task<Result<void>> Rebalancer::count(Context ctx, Assignment begun) {
  struct Level {
    std::uint64_t blocks = 0;
    std::set<std::uint32_t> partitions;
  };
  std::map<unsigned, Level> levels;
  std::uint64_t blocks_total = 0, bytes_total = 0;
  const auto view = core_.deps.placement.view();
  urgent_ = {view, {}};
  const bool rebuilds = view->drives_lost() != 0;
  const BlockRanges ranges = ranges_to_settle(*view, begun);
  const BlockQuery query{.kind = BlockQuery::Kind::estimate, .in_order = reads_in_order(ranges)};
  std::optional<Error> unanswered;
  GroupWalk groups(core_.deps.metadata);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) break;
    for (BlockWalk blocks(core_.deps.metadata, *group, ranges, query); !blocks.done();) {
      co_await core_.pace.take(0, Pace::Work::urgent);
      const bool on = co_await may_go_on(begun);
      if (!on) co_return Error(Errc::cancelled, "the job was interrupted");
      auto page = co_await blocks.next(ctx);
      if (!page) {
        unanswered = page.error();
        break;
      }
      for (BlockWalk::Found& each : page->found) {
        if (!is_own_block(begun, each.block.id)) continue;
        ++blocks_total;
        if (query.in_order) bytes_total += each.block.length;
        if (!each.has_code && each.block.manifest == 0) each.block.profile = core_.profile();
        const auto spare = rebuilds ? spare_shards(*view, each.block) : std::nullopt;
        if (!spare) continue;
        ++levels[*spare].blocks;
        levels[*spare].partitions.insert(view->ring->partition_of(each.block.id));
      }
    }
  }
  // Where the safest level is most of the job, a walk of its own would gain little.
  if (!levels.empty() && 2 * levels.rbegin()->second.blocks >= blocks_total) levels.erase(levels.rbegin()->first);
  for (const auto& [spare, level] : levels) {
    blocks_total += level.blocks;
    for (const BlockRange& range : ranges) {
      if (level.partitions.contains(view->ring->partition_of(range.first_block()))) urgent_.levels[spare].push_back(range);
    }
  }
  if (unanswered) co_return *unanswered;
  const auto progress = work_.edit();
  progress->blocks_total = blocks_total;
  progress->bytes_total = bytes_total;
  co_return Result<void>();
}

task<Result<void>> Rebalancer::walk_group(Context ctx, Assignment begun, metadata::GroupId group, metadata::ManifestId& last_own,
                                          std::optional<unsigned> level, Left& left) {
  const BlockRanges all = ranges_to_settle(*core_.deps.placement.view(), begun);
  const BlockRanges& ranges = level ? urgent_.levels.at(*level) : all;
  const bool counts_bytes = reads_in_order(all);
  BlockWalk blocks(core_.deps.metadata, group, ranges, {.after = last_own, .in_order = reads_in_order(ranges)});
  while (!blocks.done()) {
    co_await core_.pace.take(0, Pace::Work::urgent);
    std::deque<Item> items;
    for (std::size_t lane = 0; lane < BlockWalk::kLanes && !blocks.done() && items.size() < kBlocksInBatch; ++lane) {
      const bool on = co_await may_go_on(begun);
      if (!on) co_return Error(Errc::cancelled, "the job was interrupted");
      CO_TRY(const auto page, co_await blocks.next(ctx));
      for (const BlockWalk::Found& each : page.found) {
        if (!is_own_block(begun, each.block.id)) continue;
        const bool is_first_look = urgent_.level_of(each.block) == level;
        if (level && !is_first_look) continue;
        items.push_back({group, each.block.manifest, each.block, counts_bytes && is_first_look ? each.block.length : 0});
      }
    }
    // This mixes the partitions, so that many drives work at once.
    std::stable_sort(items.begin(), items.end(), [](const Item& a, const Item& b) { return a.manifest < b.manifest; });
    auto again = co_await settle_all(ctx, begun, std::move(items));
    left.add(std::move(again), options_.failed_max);
  }
  last_own = blocks.covered();
  co_return Result<void>();
}

task<Rebalancer::Left> Rebalancer::settle_all(Context ctx, Assignment begun, std::deque<Item> items) {
  Left left;
  std::vector<task<bool>> lanes;
  for (std::size_t i = 0; i < std::min(options_.blocks_at_once, items.size()); ++i) {
    lanes.push_back(settle_some(ctx, begun, items, left));
  }
  co_await gather(std::move(lanes));
  left.failed.insert(left.failed.end(), items.begin(), items.end());
  co_return left;
}

// One after the other, beside others that do the same.
task<bool> Rebalancer::settle_some(Context ctx, Assignment begun, std::deque<Item>& items, Left& left) {
  for (;;) {
    const bool on = co_await may_go_on(begun);
    if (!on || items.empty()) break;
    const Item item = items.front();
    items.pop_front();
    const Outcome outcome = co_await settle(ctx, item);
    const auto progress = work_.edit();
    if (outcome == Outcome::failed) left.only_unreachable = false;
    if (outcome == Outcome::failed || outcome == Outcome::unreachable) {
      left.failed.push_back(item);
      continue;
    }
    ++progress->blocks_done;
    progress->bytes_done += item.counted_bytes;
    if (outcome != Outcome::lost) continue;
    left.lost.push_back(item);
    ++progress->failed_blocks;
  }
  co_return true;
}

task<Rebalancer::Outcome> Rebalancer::settle(Context ctx, Item item) {
  const auto settled = co_await settle_block(ctx, item);
  if (settled) co_return Outcome::settled;
  if (settled.error().code == Errc::corrupt) {
    LOG(error, "rebalance", "block is beyond repair", field("block", item.block.id.to_hex()),
        field("error", settled.error().message));
    co_return Outcome::lost;
  }
  LOG(debug, "rebalance", "block cannot be moved now", field("block", item.block.id.to_hex()),
      field("error", settled.error().message));
  if (settled.error().code == Errc::exhausted) co_await core_.deps.clock.sleep(options_.poll);  // it may last for days
  co_return settled.error().code == Errc::unavailable ? Outcome::unreachable : Outcome::failed;
}

// False when nothing refers to the block any more.
task<Result<bool>> Rebalancer::settle_block(Context ctx, Item item) {
  const Pins::Pin pin = core_.pins.pin(item.manifest);
  const auto view = core_.deps.placement.view();
  ctx.ring_epoch = view->epoch();
  const BlockLayout layout(item.block);
  std::vector<task<Result<bool>>> looks;
  for (unsigned shard = 0; shard < layout.shards(); ++shard) looks.push_back(at_home(ctx, view, item.block, shard));
  const auto present = co_await gather(std::move(looks));
  std::vector<unsigned> missing, homeless, moved;
  std::optional<Error> obstacle;
  for (unsigned shard = 0; shard < layout.shards(); ++shard) {
    if (present[shard]) {
      if (!*present[shard]) missing.push_back(shard);
      if (!view->former_homes(item.block, shard).empty()) moved.push_back(shard);
      continue;
    }
    const ShardOrigin origin = origin_of(*view, item.block, shard);
    // A job without previous rings is there to check every shard.
    if (origin.moved || view->previous.empty()) note_obstacle(obstacle, present[shard].error());
    const auto home = view->home(item.block, shard);
    if (origin.given_up && home && !view->up(*home)) homeless.push_back(shard);
  }
  if (obstacle && missing.empty() && homeless.empty()) co_return *obstacle;
  if (!obstacle && missing.empty() && moved.empty()) co_return true;
  const MovingBlocks::Slot slot = co_await repairer_.moving().enter(item.block.length);
  const RingsInUse::Mark mark = core_.move_rings.mark(view->epoch());
  if (!core_.deps.placement.current(*view)) co_return ring_changed_in_move();
  CO_TRY(const bool deleted, co_await gone(ctx, item));
  if (deleted) co_return false;
  std::set<unsigned> verified;
  const auto brought = co_await bring_home(ctx, view, item, std::move(missing), verified);
  if (brought && !*brought) co_return false;
  if (!brought) note_obstacle(obstacle, brought.error());
  if (!homeless.empty()) {
    const auto rebuilt = co_await rebuild_elsewhere(ctx, item, std::move(homeless));
    if (!rebuilt) note_obstacle(obstacle, rebuilt.error());
  }
  // The shards of two rings together may crowd a failure domain, so no old copy goes before all have moved.
  if (obstacle) co_return *obstacle;
  for (const unsigned shard : moved) {
    CO_CHECK(co_await remove_strays(ctx, view, item.block, shard, verified.contains(shard)));
  }
  co_return true;
}

task<Result<bool>> Rebalancer::bring_home(Context ctx, std::shared_ptr<const Placement::View> view, Item item,
                                          std::vector<unsigned> shards, std::set<unsigned>& verified) {
  const std::size_t shard_bytes = BlockLayout(item.block).shard_bytes();
  std::optional<Error> obstacle;
  std::vector<unsigned> nowhere;
  for (const unsigned shard : shards) {
    const auto copied = co_await copy_home(ctx, view, item.block, shard);
    if (!copied) {
      note_obstacle(obstacle, copied.error());
    } else if (*copied) {
      verified.insert(shard);
    } else if (const auto room = co_await take_room(ctx, view, *view->home(item.block, shard), shard_bytes); !room) {
      note_obstacle(obstacle, room.error());
    } else {
      nowhere.push_back(shard);
    }
  }
  if (const std::size_t count = nowhere.size(); count != 0) {
    CO_TRY(const bool whole, co_await repairer_.make_whole(ctx, item.group, item.manifest, item.block.id, std::move(nowhere)));
    if (!whole) co_return false;
    rebuilt_blocks_.add();
    moved_shards_.add(count);
    moved_bytes_.add(count * shard_bytes);
    work_.edit()->bytes_moved += count * shard_bytes;
  }
  if (obstacle) co_return *obstacle;
  co_return true;
}

// The intent lets health count the copies that stand in, and makes repair remove them once their homes have the shards.
task<Result<void>> Rebalancer::rebuild_elsewhere(Context ctx, Item item, std::vector<unsigned> shards) {
  metadata::AddRepairs repairs;
  metadata::RepairIntent& intent = *repairs.add_intents();
  intent.set_block(std::string(item.block.id.raw()));
  intent.set_manifest(item.manifest);
  intent.mutable_shards()->Add(shards.begin(), shards.end());
  const auto whole = co_await repairer_.make_whole(ctx, item.group, item.manifest, item.block.id, std::move(shards));
  if (whole) co_return Result<void>();
  CO_CHECK(co_await record_repairs(core_.deps.metadata, [ctx] { return ctx; }, std::move(repairs)));
  co_return whole.error();
}

// A new drive may become as full as the one that it replaces was.
task<Result<void>> Rebalancer::take_room(Context ctx, std::shared_ptr<const Placement::View> view, std::size_t drive,
                                         std::uint64_t bytes) {
  const DriveId id = view->drives[drive].id;
  if (room_[id] < bytes) {
    const bool is_new = !view->previous.empty() && std::ranges::count(view->previous.back()->drives(), id, &ring::Drive::id) == 0;
    CO_TRY(const chunkserver::DriveStatus status, co_await view->drives[drive].store->status(ctx));
    const std::uint64_t kept = room_for_uploads(status.total_bytes);
    if (!is_new && status.total_bytes != 0 && status.available_bytes < kept + bytes) {
      co_return Error(Errc::exhausted, "the drive is nearly full");
    }
    // The other nodes rebuild too.
    room_[id] = std::min(kRebuiltPerLook, (std::max(status.available_bytes, kept) - kept) / view->drives.size());
  }
  room_[id] -= std::min(room_[id], bytes);
  co_return Result<void>();
}

task<Result<bool>> Rebalancer::gone(Context ctx, Item item) {
  const auto manifest = co_await core_.deps.metadata.manifest(ctx, item.group, item.manifest);
  if (!manifest && manifest.error().code == Errc::not_found) co_return true;
  if (!manifest) co_return manifest.error();
  // Or others have taken the block's place.
  co_return std::none_of(manifest->blocks().begin(), manifest->blocks().end(),
                         [&item](const metadata::Block& block) { return block.id() == item.block.id.raw(); });
}

task<Result<bool>> Rebalancer::at_home(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block,
                                       unsigned shard) {
  const auto home = view->home(block, shard);
  if (!home || !view->up(*home)) co_return Error(Errc::unavailable, "the target drive of a shard is down");
  const auto info = co_await view->drives[*home].store->stat(ctx, key_of(block, shard));
  if (info) co_return info->length == BlockLayout(block).shard_bytes();
  if (info.error().code == Errc::not_found || info.error().code == Errc::corrupt) co_return false;
  co_return info.error();
}

// False when no former home has it.
task<Result<bool>> Rebalancer::copy_home(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block,
                                         unsigned shard) {
  const auto home = view->home(block, shard);
  const chunkserver::ShardKey key = key_of(block, shard);
  const std::size_t bytes = BlockLayout(block).shard_bytes();
  const Pace::Work work = view->shards_lost(block.id) != 0 ? Pace::Work::urgent : Pace::Work::routine;
  CO_TRY(const auto lease, co_await core_.deps.memory.acquire(ctx, bytes));
  for (const std::size_t from : view->former_homes(block, shard)) {
    if (!view->up(from)) continue;
    const auto found = co_await view->drives[from].store->read(ctx, key, 0, 0);
    if (!found || found->size() != bytes) continue;
    co_await core_.pace.take(bytes, work);
    chunkserver::ShardStore& to = *view->drives[*home].store;
    if (!core_.deps.placement.current(*view)) co_return ring_changed_in_move();
    if (planted(Bug::remove_unverified)) {
      (void)co_await view->drives[from].store->remove(ctx, std::vector<chunkserver::ShardKey>(1, key));
    }
    CO_CHECK(co_await to.put(ctx, key, std::vector<Bytes>(1, *found)));
    CO_TRY(const chunkserver::ShardSum back, co_await to.sum(ctx, key));
    if (back != chunkserver::sum_of(*found)) {
      co_return Error(Errc::unavailable, "a shard reads back differently from what was copied");
    }
    moved_shards_.add();
    moved_bytes_.add(bytes);
    const auto progress = work_.edit();
    progress->bytes_moved += bytes;
    co_return true;
  }
  co_return false;
}

task<Result<bool>> Rebalancer::good_at_home(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block,
                                            unsigned shard) {
  chunkserver::ShardStore& store = *view->drives[*view->home(block, shard)].store;
  const auto read = co_await store.sum(ctx, key_of(block, shard));
  if (read) co_return read->length == BlockLayout(block).shard_bytes();
  if (read.error().code == Errc::not_found || read.error().code == Errc::corrupt) co_return false;
  co_return read.error();
}

// The shard is at home: what former homes still have of it may go, once home was read and is good.
task<Result<void>> Rebalancer::remove_strays(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block,
                                             unsigned shard, bool verified) {
  const chunkserver::ShardKey key = key_of(block, shard);
  for (const std::size_t drive : view->former_homes(block, shard)) {
    if (!view->up(drive)) co_return Error(Errc::unavailable, "the source drive of a shard is down");
    chunkserver::ShardStore& store = *view->drives[drive].store;
    const auto info = co_await store.stat(ctx, key);
    if (!info && info.error().code == Errc::not_found) continue;
    if (!info) co_return info.error();
    if (!verified) {
      CO_TRY(verified, co_await good_at_home(ctx, view, block, shard));
    }
    if (!verified) {
      CO_TRY(verified, co_await copy_home(ctx, view, block, shard));
    }
    if (!verified) co_return Error(Errc::unavailable, "a shard has no valid copy on its target drive or its previous drive");
    // Whoever works by a newer ring may have taken the shard from home since it was read: its node would say so now.
    CO_TRY(const bool still, co_await at_home(ctx, view, block, shard));
    if (!still || !core_.deps.placement.current(*view)) co_return ring_changed_in_move();
    CO_CHECK(co_await store.remove(ctx, std::vector<chunkserver::ShardKey>(1, key)));
    strays_.add();
  }
  co_return Result<void>();
}

// Blocks that are on the list of repairs may have shards nowhere but on a drive that is to be given up.
task<bool> Rebalancer::repairs_settled(const Assignment& begun) {
  const std::uint64_t since = repairer_.progress().rounds_begun;
  const TimePoint began = core_.deps.clock.now();
  for (TimePoint wake_at = began; goes_on(begun);) {
    const Repairer::Progress progress = repairer_.progress();
    const TimePoint now = core_.deps.clock.now();
    const bool has_looked = progress.rounds_ended > since, is_settled = has_looked && progress.all_settled;
    const bool lasts = has_looked && !is_settled && now - began > options_.retry;
    set_waits_for_drives(begun, lasts && lacks_drives(*core_.deps.placement.view()));
    if (is_settled) co_return true;
    // Less and less often: the repairer also looks by itself, and when a drive returns.
    if (now >= wake_at) {
      repairer_.wake();
      wake_at = now + (now - began) / 2;
    }
    co_await core_.deps.clock.sleep(options_.poll);
  }
  co_return false;
}

}  // namespace gabion::gateway::data
