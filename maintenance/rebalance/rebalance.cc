#include "maintenance/rebalance/rebalance.h"

#include <algorithm>
#include <climits>

#include "gateway/data/group_walk.h"
#include "maintenance/blocks/block_indexer.h"
#include "maintenance/blocks/block_walk.h"
#include "maintenance/blocks/coding.h"
#include "maintenance/blocks/record_repairs.h"
#include "maintenance/blocks/shard_risk.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kBlocksInBatch = 4096;
constexpr Duration kMoveRetryMax = std::chrono::minutes(1);
constexpr Duration kMoveRetryMaxForDrives = std::chrono::minutes(30);  // their return ends the pause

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

// Of a block in those ranges. A job that is not by partition is divided by hash.
bool is_own_block(const RebalanceWork& work, const BlockId& block) { return work.by_partition || work.share.owns(block); }

}  // namespace

Rebalancer::Rebalancer(BlockStore& store, Repairer& repairer, RebalanceOptions options)
    : Periodic(store.core().deps.clock, {"rebalance", "rebalance interrupted, will retry", options.retry}),
      core_(store.core()),
      repairer_(repairer),
      options_(options) {}

void Rebalancer::assign(std::optional<Assignment> assignment) {
  if (work_.assign(std::move(assignment))) wake();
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
  return !stopping() && now && now->continues(begun);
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

task<Result<void>> Rebalancer::step(Context ctx) {
  const auto begun = work_.current();
  if (!begun || begun->paused || progress().finished) co_return skipped();
  if (core_.deps.placement.view()->epoch() < begun->epoch) co_return skipped();  // the ring has not come yet
  if (!retry_.view || !retry_.of.continues(*begun)) retry_ = {*begun, core_.deps.placement.view()};
  Left left;
  const auto done = co_await carry_out(ctx, *begun, left);
  if (done || !goes_on(*begun)) co_return done ? done : skipped();
  const Error failure = done.error().within(fmt::format("job {}", begun->job));
  note_outcome(failure);
  const bool on = co_await wait_to_retry(*begun, left.only_unreachable && done.error().code == Errc::unavailable);
  if (on) wake();
  co_return failure;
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
