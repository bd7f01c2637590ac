#include "maintenance/collector.h"

#include <algorithm>
#include <set>

#include "common/log.h"
#include "common/planted_bugs.h"
#include "metadata/cluster/each_group.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kKeysPerRemove = 4096;
constexpr std::uint32_t kRowsAtOnce = 1000;
// A long trim is interrupted after this time and continues after the next pass over the queue.
constexpr Duration kCleanUpTime = std::chrono::seconds(30);

WallMicros micros_of(Duration duration) { return static_cast<WallMicros>(duration / std::chrono::microseconds(1)); }

task<bool> erase_from(chunkserver::ShardStore& store, Context ctx, const std::vector<chunkserver::ShardKey>& keys) {
  for (std::size_t i = 0; i < keys.size(); i += kKeysPerRemove) {
    const auto first = keys.begin() + static_cast<std::ptrdiff_t>(i);
    const auto last = keys.begin() + static_cast<std::ptrdiff_t>(std::min(i + kKeysPerRemove, keys.size()));
    const auto removed = co_await store.remove(ctx, std::vector<chunkserver::ShardKey>(first, last));
    if (!removed) co_return false;
  }
  co_return true;
}

}  // namespace

Collector::Collector(BlockStore& store, CollectorOptions options)
    : core_(store.core()), options_(std::move(options)), background_(store.core().deps.clock, options_.interval) {}

void Collector::start(const Executor& executor) {
  background_.start(executor, [this] { return cycle(); });
}

void Collector::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_gc_entries_total", "Deleted manifests whose blocks were erased by garbage collection.",
               "", erased_entries_);
  registry.add("gabion_gc_discarded_blocks_total", "Blocks of abandoned writes that were erased.", "", erased_blocks_);
  registry.add("gabion_gc_postponed_total", "Times garbage collection of an entry had to wait for a reader or a drive.",
               "", postponed_);
  registry.add("gabion_gc_backlog_entries",
               "Deleted manifests that wait for garbage collection, including those in their grace period. Reported by the node "
               "that collects; 0 on the others.",
               "", backlog_);
  registry.add("gabion_gc_lag_seconds", "How long the oldest entry of the latest pass had waited beyond its grace period.", "",
               lag_seconds_);
}

task<void> Collector::cycle() {
  Context ctx;
  ctx.priority = Priority::background;
  const auto result = co_await run_once(ctx);
  if (result || background_.stopping()) co_return;
  LOG(warn, "gc", "garbage collection was interrupted", field("error", result.error().message));
}

task<Result<std::uint64_t>> Collector::run_once(Context ctx) {
  if (options_.tier != 0) co_return co_await collect_groups(ctx);
  const std::uint64_t discarded = co_await collect_discards(ctx);
  const auto ended = co_await end_abandoned(ctx);
  if (!ended) LOG(info, "gc", "cannot release the blocks of abandoned writes, will retry", field("error", ended.error().message));
  if (!collects_here()) {
    backlog_.set(0);
    lag_seconds_.set(0);
    co_return discarded;
  }
  CO_CHECK(co_await drop_slices(ctx));
  // The journals are trimmed even while collection fails, as it does while any node is down.
  const auto erased = co_await collect_groups(ctx);
  const auto cleaned = co_await clean_up_groups(ctx);
  if (!erased) co_return erased.error();
  if (!cleaned) co_return cleaned.error();
  co_return discarded + *erased;
}

// A copy from one group to another that was begun before its source was doomed may still come, however late: what it brings along
// is not taken in any more from here on. Groups never take that back, so it is no later than it must be, whatever the clock here
// says.
task<Result<void>> Collector::refuse_late_copies(Context ctx, WallMicros doomed) {
  metadata::Command command;
  command.mutable_refuse_copies()->set_begun_before_us(doomed + 1);
  const GroupStep refuse = [this, ctx, command](metadata::GroupId group) {
    return repeat_in(ctx, group, command, TimePoint::max());
  };
  co_return co_await for_all_groups(ctx, refuse);
}

task<Result<void>> Collector::for_all_groups(Context ctx, GroupStep step) {
  for (std::set<metadata::GroupId> done;;) {
    CO_TRY(auto groups, co_await core_.deps.metadata.groups(ctx));
    if (groups.size() == 1) co_return Result<void>();
    std::erase_if(groups, [&done](metadata::GroupId group) { return !done.insert(group).second; });
    if (groups.empty()) co_return Result<void>();
    CO_CHECK(co_await metadata::cluster::for_each_group(std::move(groups), step));
  }
}

// Whoever walks all groups meets here what was live at the beginning, wherever it went: see orphans.h. Nobody walks before the
// fence is made, which may take as long as older rings are kept.
task<Result<bool>> Collector::orphans_are_sought(Context ctx) {
  CO_TRY(const auto current, co_await core_.deps.metadata.cluster_state(ctx));
  co_return std::any_of(current.state.jobs().begin(), current.state.jobs().end(), [](const metadata::Job& job) {
    const bool open = job.state() == metadata::JOB_RUNNING || job.state() == metadata::JOB_PAUSED;
    return job.kind() == metadata::JOB_ORPHANS && job.epoch() != 0 && open;
  });
}

// Of `ids`, in order, those on the group's list of what is to be erased: as few pages of it as have them.
task<Result<std::vector<metadata::ManifestId>>> Collector::doomed_in(Context ctx, metadata::GroupId group,
                                                                   std::vector<metadata::ManifestId> ids) {
  std::vector<metadata::ManifestId> doomed;
  for (auto id = ids.begin(); id != ids.end();) {
    CO_TRY(const auto page, co_await core_.deps.metadata.doomed(ctx, group, *id - 1, options_.batch));
    if (page.empty()) break;
    const auto before = [](const metadata::Doomed& entry, metadata::ManifestId wanted) { return entry.manifest() < wanted; };
    for (; id != ids.end() && *id <= page.back().manifest(); ++id) {
      const auto at = std::lower_bound(page.begin(), page.end(), *id, before);
      if (at->manifest() == *id) doomed.push_back(*id);
    }
  }
  co_return doomed;
}

task<Result<void>> Collector::commit_in(Context ctx, std::vector<metadata::GroupId> groups, metadata::Command command,
                                        TimePoint until) {
  const GroupStep repeat = [&](metadata::GroupId group) { return repeat_in(ctx, group, command, until); };
  co_return co_await metadata::cluster::for_each_group(std::move(groups), repeat);
}

task<Result<void>> Collector::repeat_in(Context ctx, metadata::GroupId group, metadata::Command command, TimePoint until) {
  command.set_group(group);
  for (bool more = true; more;) {
    if (background_.stopping()) co_return Error(Errc::cancelled, "garbage collection is stopping");
    CO_TRY(const auto result, co_await core_.deps.metadata.commit(ctx, command));
    more = result.more() && core_.deps.clock.now() < until;
  }
  co_return Result<void>();
}

// In all groups, as a split may have left some of it in two. What is not ended now is so by its age.
task<Result<void>> Collector::end_abandoned(Context ctx) {
  const auto writes = core_.abandoned_writes.take();
  if (writes.empty()) co_return Result<void>();
  CO_TRY(const auto groups, co_await core_.deps.metadata.groups(ctx));
  for (const std::string& write : writes) {
    metadata::Command end;
    end.mutable_end_write()->set_write(write);
    end.mutable_end_write()->set_limit(kRowsAtOnce);
    CO_CHECK(co_await commit_in(ctx, groups, std::move(end)));
  }
  co_return Result<void>();
}

task<Result<void>> Collector::drop_slices(Context ctx) {
  CO_TRY(const metadata::Statistics known, co_await core_.deps.metadata.statistics(ctx));
  backlog_.set(static_cast<std::int64_t>(known.doomed_pending));
  if (known.slices_pending == 0) co_return Result<void>();
  metadata::Command drop;
  drop.mutable_drop_slices();
  CO_TRY(auto groups, co_await core_.deps.metadata.groups(ctx));
  co_return co_await commit_in(ctx, std::move(groups), std::move(drop));
}

task<Result<void>> Collector::clean_up_groups(Context ctx) {
  const WallMicros now = core_.deps.clock.believed();
  if (now >= cleaned_up_at_ && now < cleaned_up_at_ + micros_of(options_.loan_age) / 4) co_return Result<void>();
  const auto before = [now](Duration age) { return now - std::min(now, micros_of(age)); };
  CO_TRY(auto groups, co_await core_.deps.metadata.groups(ctx));
  const TimePoint until = core_.deps.clock.now() + kCleanUpTime;
  metadata::Command trim;
  trim.mutable_trim_journal()->set_before_us(before(options_.journal_age));
  trim.mutable_trim_journal()->set_disks_before_us(before(options_.disk_journal_age));
  trim.mutable_trim_journal()->set_limit(kRowsAtOnce);
  CO_CHECK(co_await commit_in(ctx, groups, std::move(trim), until));
  const bool trimmed = core_.deps.clock.now() < until;
  metadata::Command end_writes;
  end_writes.mutable_end_write()->set_before_us(before(options_.kept_age));
  end_writes.mutable_end_write()->set_limit(kRowsAtOnce);
  CO_CHECK(co_await commit_in(ctx, groups, std::move(end_writes)));
  metadata::Command end;
  end.mutable_end_loan()->set_before_us(before(options_.loan_age));
  end.mutable_end_loan()->set_limit(kRowsAtOnce);
  if (groups.size() > 1) CO_CHECK(co_await commit_in(ctx, std::move(groups), std::move(end)));
  if (trimmed) cleaned_up_at_ = now;
  else background_.wake();
  co_return Result<void>();
}

// In order.
task<Result<std::vector<metadata::ManifestId>>> Collector::pinned_elsewhere(Context ctx) {
  if (!options_.pinned_elsewhere || planted(Bug::collect_pinned_elsewhere)) {
    co_return std::vector<metadata::ManifestId>();
  }
  CO_TRY(auto pinned, co_await options_.pinned_elsewhere(ctx));
  std::sort(pinned.begin(), pinned.end());
  co_return pinned;
}

task<std::uint64_t> Collector::collect_discards(Context ctx) {
  std::uint64_t erased = 0;
  // No more than there are now: what cannot be erased goes back to the end of the queue.
  for (std::size_t left = core_.discards.size(); left > 0 && !background_.stopping();) {
    const auto batch = core_.discards.take(std::min(left, options_.batch));
    if (batch.empty()) break;
    left -= batch.size();
    if (co_await erase(ctx, batch)) {
      erased += batch.size();
      erased_blocks_.add(batch.size());
    } else {
      for (const Discard& discard : batch) core_.discards.add(discard);
    }
  }
  co_return erased;
}

task<bool> Collector::erase(Context ctx, std::vector<Discard> blocks) {
  if (options_.tier != 0 && !blocks.empty()) co_return co_await options_.erase_in_tier(ctx, std::move(blocks));
  std::vector<chunkserver::ShardKey> keys;
  for (const Discard& block : blocks) {
    for (unsigned i = 0; i < block.shards; ++i) keys.push_back({block.block, static_cast<std::uint8_t>(i)});
  }
  if (keys.empty()) co_return true;
  const auto view = core_.deps.placement.view();
  std::vector<task<bool>> removals;
  bool all_up = true;
  for (const Placement::Member& drive : view->drives) {
    if (drive.state == DriveState::up) removals.push_back(erase_from(*drive.store, ctx, keys));
    else all_up = false;
  }
  const auto removed = co_await gather(std::move(removals));
  // A ring that came meanwhile may know drives that were not asked.
  const bool current = core_.deps.placement.view()->epoch() == view->epoch() && !core_.deps.placement.behind();
  co_return all_up && current && std::all_of(removed.begin(), removed.end(), [](bool ok) { return ok; });
}

}  // namespace gabion::gateway::data
