#include "maintenance/garbage/collector.h"

#include <algorithm>

#include "common/log.h"
#include "common/planted_bugs.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kKeysPerRemove = 4096;
constexpr std::uint32_t kRowsAtOnce = 1000;
// A long trim is interrupted after this time and continues after the next pass over the queue.
constexpr Duration kCleanUpTime = std::chrono::seconds(30);
constexpr Duration kIdleCleanUpInterval = std::chrono::hours(7);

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
    : Periodic(store.core().deps.clock, {"gc", "garbage collection was interrupted", options.interval}),
      core_(store.core()), options_(std::move(options)) {}

void Collector::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_gc_entries_total", "Deleted manifests whose blocks were erased by garbage collection.",
               "", erased_entries_);
  registry.add("gabion_gc_discarded_blocks_total", "Blocks of abandoned writes that were erased.", "", erased_blocks_);
  registry.add("gabion_gc_postponed_total", "Times garbage collection of an entry had to wait for a reader, a drive or a "
               "metadata group.", "", postponed_);
  registry.add("gabion_gc_backlog_entries",
               "Deleted manifests that wait for garbage collection, including those in their grace period. Each node reports "
               "the groups that it collects.",
               "", backlog_);
  registry.add("gabion_gc_lag_seconds", "How long the oldest entry of the latest pass had waited beyond its grace period.", "",
               lag_seconds_);
}

task<Result<void>> Collector::step(Context ctx) {
  CO_CHECK(co_await run_once(ctx));
  co_return Result<void>();
}

task<Result<std::uint64_t>> Collector::run_once(Context ctx) {
  failures_ = {};
  grace_timer_.begin_pass();
  if (options_.tier != 0) {
    CO_TRY(table_, co_await GroupTable::read(ctx, core_.deps.metadata));
    co_return co_await collect_groups(ctx);
  }
  const std::uint64_t discarded = co_await collect_discards(ctx);
  const auto ended = co_await end_abandoned(ctx);
  if (!ended) LOG(info, "gc", "cannot release the blocks of abandoned writes, will retry", field("error", ended.error().message));
  if (collects_here() || (options_.led_groups && !options_.led_groups().empty())) {
    CO_TRY(table_, co_await GroupTable::read(ctx, core_.deps.metadata));
  }
  if (own_groups().empty()) {
    backlog_.set(0);
    lag_seconds_.set(0);
    co_return discarded;
  }
  Result<void> tracked;
  if (collects_here() && table_.was_split() && !table_.state.has_tracking()) {
    tracked = co_await begin_tracking(ctx, core_.deps.metadata, table_);
  }
  co_await drop_slices(ctx);
  // The journals are trimmed even while collection fails, as it does just after a node has gone down.
  const auto erased = co_await collect_groups(ctx);
  const TimePoint until = core_.deps.clock.now() + kCleanUpTime;
  co_await failures_.for_each(own_groups(), [&](metadata::GroupId group) { return clean_up(ctx, group, until); });
  if (!erased) co_return erased.error();
  CO_CHECK(failures_.first());
  CO_CHECK(tracked);
  co_return discarded + *erased;
}

// Only the leader of group 0 knows that a drive is full.
std::vector<metadata::GroupId> Collector::own_groups() const {
  if (!options_.led_groups || is_full()) {
    return collects_here() ? table_.groups : std::vector<metadata::GroupId>();
  }
  auto led = options_.led_groups();
  std::erase_if(led, [this](metadata::GroupId group) { return !std::ranges::binary_search(table_.groups, group); });
  return led;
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

task<Result<void>> Collector::repeat_in(Context ctx, metadata::GroupId group, metadata::Command command, TimePoint until) {
  command.set_group(group);
  for (bool more = true; more;) {
    if (stopping()) co_return Error(Errc::cancelled, "garbage collection is stopping");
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
  GroupFailures failures;
  for (const std::string& write : writes) {
    metadata::Command end;
    end.mutable_end_write()->set_write(write);
    end.mutable_end_write()->set_limit(kRowsAtOnce);
    co_await failures.for_each(groups, [&](metadata::GroupId group) { return repeat_in(ctx, group, end); });
  }
  co_return failures.first();
}

task<std::vector<metadata::GroupId>> Collector::read_backlog(Context ctx) {
  std::vector<metadata::GroupId> with_slices;
  if (!table_.was_split()) {
    const auto known = co_await core_.deps.metadata.statistics(ctx);
    if (known) backlog_.set(static_cast<std::int64_t>(known->doomed_pending));
    co_return known && known->slices_pending != 0 ? table_.groups : with_slices;
  }
  std::uint64_t queued = 0;
  const auto count = [&](metadata::GroupId group) -> task<Result<void>> {
    CO_TRY(const auto page, co_await core_.deps.metadata.sharing(ctx, group, metadata::SharingRequest()));
    queued += page.queued();
    if (page.has_slices_aside()) with_slices.push_back(group);
    co_return Result<void>();
  };
  co_await failures_.for_each(own_groups(), count);
  backlog_.set(static_cast<std::int64_t>(queued));
  co_return with_slices;
}

task<void> Collector::drop_slices(Context ctx) {
  auto groups = co_await read_backlog(ctx);
  metadata::Command drop;
  drop.mutable_drop_slices();
  co_await failures_.for_each(std::move(groups), [&](metadata::GroupId group) { return repeat_in(ctx, group, drop); });
}

task<Result<void>> Collector::clean_up(Context ctx, metadata::GroupId group, TimePoint until) {
  const WallMicros now = core_.deps.clock.believed();
  const WallMicros last = cleaned_up_at_[group];
  const Duration interval = options_.is_idle && options_.is_idle() ? kIdleCleanUpInterval : options_.loan_age / 4;
  if (now >= last && now < last + micros_of(interval)) co_return Result<void>();
  const auto before = [now](Duration age) { return now - std::min(now, micros_of(age)); };
  metadata::Command trim;
  trim.mutable_trim_journal()->set_before_us(before(options_.journal_age));
  trim.mutable_trim_journal()->set_disks_before_us(before(options_.disk_journal_age));
  trim.mutable_trim_journal()->set_limit(kRowsAtOnce);
  CO_CHECK(co_await repeat_in(ctx, group, std::move(trim), until));
  const bool trimmed = core_.deps.clock.now() < until;
  metadata::Command end_writes;
  end_writes.mutable_end_write()->set_before_us(before(options_.kept_age));
  end_writes.mutable_end_write()->set_limit(kRowsAtOnce);
  CO_CHECK(co_await repeat_in(ctx, group, std::move(end_writes)));
  metadata::Command end;
  end.mutable_end_loan()->set_before_us(before(options_.loan_age));
  end.mutable_end_loan()->set_limit(kRowsAtOnce);
  if (table_.was_split()) CO_CHECK(co_await repeat_in(ctx, group, std::move(end)));
  if (trimmed) cleaned_up_at_[group] = now;
  else wake();
  co_return Result<void>();
}

// In order.
task<Result<std::vector<metadata::ManifestId>>> Collector::pinned_elsewhere(Context ctx) {
  if (!options_.pinned_elsewhere || planted(Bug::collect_pinned_elsewhere)) {
    co_return std::vector<metadata::ManifestId>();
  }
  // A single node need not wait for its own heartbeats. One that joins later cannot find what is confirmed by now.
  CO_TRY(const auto current, co_await core_.deps.metadata.cluster_state(ctx));
  if (current.state.nodes_size() == 1) co_return std::vector<metadata::ManifestId>();
  CO_TRY(auto pinned, co_await options_.pinned_elsewhere(ctx));
  std::sort(pinned.begin(), pinned.end());
  co_return pinned;
}

task<std::uint64_t> Collector::collect_discards(Context ctx) {
  std::uint64_t erased = 0;
  // No more than there are now: what cannot be erased goes back to the end of the queue.
  for (std::size_t left = core_.discards.size(); left > 0 && !stopping();) {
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
