#include "maintenance/garbage/orphans.h"

#include <algorithm>

#include "common/disk/drive_full.h"
#include "common/log.h"
#include "common/planted_bugs.h"
#include "gateway/data/group_walk.h"
#include "maintenance/blocks/block_indexer.h"
#include "maintenance/blocks/block_walk.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kOrphansPerPage = 1024;
constexpr std::uint64_t kIndexStepsPerSecond = 20;
constexpr Duration kPausePoll = std::chrono::milliseconds(500);

chunkserver::ShardKey first_key(OrphanCandidates::Prefix prefix) {
  chunkserver::ShardKey key;
  store_le(key.block.bytes.data(), __builtin_bswap64(prefix));
  return key;
}

std::optional<chunkserver::ShardKey> next_page(const chunkserver::ShardPage& page) {
  return page.more && !page.shards.empty() ? next_key(page.shards.back().key) : std::nullopt;
}

Error interrupted() { return {Errc::cancelled, "the job was interrupted"}; }

}  // namespace

OrphanSweeper::OrphanSweeper(BlockStore& store, SweepOptions options)
    : Periodic(store.core().deps.clock, {"orphans", "orphan scan interrupted, will retry", options.retry}),
      core_(store.core()),
      options_(options),
      limit_(store.core().deps.clock, options.entries_per_second) {}

void OrphanSweeper::set_drives(std::vector<LocalDrive> drives) {
  const std::lock_guard lock(mutex_);
  drives_ = std::move(drives);
}

void OrphanSweeper::assign(std::optional<Assignment> assignment) {
  if (work_.assign(std::move(assignment))) wake();
}

void OrphanSweeper::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_orphans_shards_total", "Orphaned shards removed.", "", shards_);
  registry.add("gabion_orphans_bytes_total", "Bytes of orphaned shards removed.", "", bytes_);
}

bool OrphanSweeper::goes_on(std::uint64_t job) const {
  const auto now = work_.current();
  return !stopping() && now && now->job == job;
}

// False when there is nothing to go on with.
task<bool> OrphanSweeper::wait_while_paused(std::uint64_t job) {
  for (;;) {
    const auto now = work_.current();
    if (!goes_on(job) || !now) co_return false;
    if (!now->paused) co_return true;
    co_await core_.deps.clock.sleep(kPausePoll);
  }
}

task<Result<void>> OrphanSweeper::take_turn(std::uint64_t job, std::uint64_t entries) {
  if (core_.pace.rate() < Pace::kFullSpeed) co_await limit_.take(entries);
  co_await core_.pace.take(0);
  const bool on = co_await wait_while_paused(job);
  if (!on) co_return interrupted();
  co_return Result<void>();
}

task<Result<void>> OrphanSweeper::step(Context ctx) {
  const auto begun = work_.current();
  if (!begun || begun->paused || progress().finished) co_return skipped();
  const bool stands = begun->stands || planted(Bug::orphans_without_fence) ||
                      (planted(Bug::orphans_before_fence) && begun->fence != 0);
  Result<void> done;
  if (begun->fence == 0 || (planted(Bug::orphans_late_note) && !stands)) done = co_await note(ctx, begun->job);
  if (done && stands) done = co_await sweep(ctx, begun->job);
  if (done || !goes_on(begun->job)) co_return done ? done : skipped();
  co_return done.error().within(fmt::format("job {}", begun->job));
}

task<Result<metadata::Job>> OrphanSweeper::open_job(Context ctx, std::uint64_t job) {
  CO_TRY(const auto current, co_await core_.deps.metadata.cluster_state(ctx));
  for (const metadata::Job& other : current.state.jobs()) {
    const bool open = other.state() == metadata::JOB_RUNNING || other.state() == metadata::JOB_PAUSED;
    if (other.id() == job && open) co_return other;
  }
  co_return Error(Errc::not_found, "the job has ended");
}

// --- The moment ---

task<Result<void>> OrphanSweeper::note(Context ctx, std::uint64_t job) {
  const bool again = planted(Bug::orphans_late_note);
  if (note_.job != job || again) {
    Note fresh;
    fresh.job = job;
    {
      const std::lock_guard lock(mutex_);
      for (const LocalDrive& drive : drives_) fresh.drives.push_back({drive, drive.position()});
    }
    // Read after the positions: the fence is made later than they were noted.
    CO_TRY(const metadata::Job open, co_await open_job(ctx, job));
    if (open.epoch() != 0 && !again) co_return Error(Errc::conflict, "the fence predates this node's scan");
    note_ = std::move(fresh);
  }
  const auto progress = work_.edit();
  if (progress->job == job) progress->ready = true;
  co_return Result<void>();
}

// --- The sweep ---

void OrphanSweeper::leave_out(const DriveId& drive, const Error& why) {
  LOG(warn, "orphans", "orphan scan skipped a drive", field("drive", drive.to_hex()), field("why", why.message));
  ++work_.edit()->drives_left_out;
}

task<Result<OrphanSweeper::Drives>> OrphanSweeper::drives_to_sweep(Context ctx, std::uint64_t job) {
  Drives noted, out;
  if (note_.job == job) noted = note_.drives;
  std::vector<LocalDrive> here;
  {
    const std::lock_guard lock(mutex_);
    here = drives_;
  }
  {
    const auto progress = work_.edit();
    progress->drives_left_out = progress->shards_total = 0;
  }
  for (const LocalDrive& drive : here) {
    const bool known = std::any_of(noted.begin(), noted.end(), [&](const auto& n) { return n.drive.id == drive.id; });
    if (!known) leave_out(drive.id, Error(Errc::conflict, "the drive was attached, or this node started, after the job began"));
  }
  for (NotedDrive& each : noted) {
    const auto status = co_await each.drive.store->status(ctx);
    if (!status || status->health != chunkserver::DriveHealth::up) {
      leave_out(each.drive.id, Error(Errc::unavailable, "the drive is not up"));
      continue;
    }
    const auto progress = work_.edit();
    progress->shards_total += status->shards;
    out.push_back(std::move(each));
  }
  co_return out;
}

task<Result<void>> OrphanSweeper::sweep(Context ctx, std::uint64_t job) {
  CO_TRY(Drives drives, co_await drives_to_sweep(ctx, job));
  for (bool all = drives.empty(); !all;) {
    OrphanCandidates candidates(note_.from, options_.memory_bytes);
    CO_CHECK(co_await sweep_slice(ctx, job, drives, candidates));
    all = candidates.reaches_end() || drives.empty();
    note_.from = candidates.last() + 1;
  }
  const auto progress = work_.edit();
  if (progress->job != job) co_return interrupted();
  progress->finished = true;
  LOG(info, "orphans", "orphan scan finished on this node", field("job", job), field("removed_shards", progress->removed_shards),
      field("removed_bytes", progress->removed_bytes), field("drives_left_out", progress->drives_left_out));
  co_return Result<void>();
}

task<Result<void>> OrphanSweeper::sweep_slice(Context ctx, std::uint64_t job, Drives& drives, OrphanCandidates& candidates) {
  CO_CHECK(co_await collect(ctx, job, drives, candidates));
  if (candidates.empty()) co_return Result<void>();
  CO_CHECK(co_await mark_live(ctx, job, candidates));
  CO_CHECK(co_await open_job(ctx, job));
  co_return co_await remove_orphans(ctx, job, drives, candidates);
}

task<Result<void>> OrphanSweeper::collect(Context ctx, std::uint64_t job, Drives& drives, OrphanCandidates& candidates) {
  Drives listed;
  for (NotedDrive& each : drives) {
    std::optional<chunkserver::ShardKey> from = first_key(candidates.from());
    Result<void> readable;
    while (readable && from && OrphanCandidates::prefix_of(from->block) <= candidates.last()) {
      const auto page = co_await each.drive.list_before(ctx, each.position, *from, kOrphansPerPage);
      if (!page) readable = page.error();
      if (!page) break;
      CO_CHECK(co_await take_turn(job, page->shards.size()));
      for (const chunkserver::ShardInfo& shard : page->shards) candidates.add(shard.key.block);
      from = next_page(*page);
    }
    if (readable) listed.push_back(std::move(each));
    else leave_out(each.drive.id, readable.error());
  }
  drives = std::move(listed);
  candidates.seal();
  co_return Result<void>();
}

task<Result<void>> OrphanSweeper::mark_live(Context ctx, std::uint64_t job, OrphanCandidates& candidates) {
  const auto work = work_.current();
  if (!work || work->job != job) co_return interrupted();
  const bool rewrites = !planted(Bug::orphans_trust_index);
  if (rewrites) {
    CO_TRY(const auto all, co_await core_.deps.metadata.groups(ctx));
    for (const metadata::GroupId group : all) {
      if (work->share.owns_number(group)) CO_CHECK(co_await rewrite_index(ctx, *work, group));
    }
  }
  const BlockRanges ranges = candidates.ranges();
  GroupWalk groups(core_.deps.metadata);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) co_return Result<void>();
    if (planted(Bug::orphans_of_one_group) && *group != metadata::kRootGroup) continue;
    if (rewrites) CO_CHECK(co_await rewrite_index(ctx, *work, *group));
    CO_CHECK(co_await mark_group(ctx, *work, *group, ranges, candidates));
  }
}

// All members advance the same pass, so a group is rewritten once in a job. Those that only wait for it are together as fast as
// the one whose share it is.
task<Result<void>> OrphanSweeper::rewrite_index(Context ctx, Assignment work, metadata::GroupId group) {
  const auto rows = static_cast<std::uint32_t>(options_.entries_per_second / kIndexStepsPerSecond);
  const unsigned turns = work.share.owns_number(group) ? 1 : std::max(work.share.count, 1U);
  for (;;) {
    const auto more = co_await index_next_blocks(core_.deps.metadata, ctx, group, work.fence, rows);
    if (!more && !is_drive_full(more.error()) && more.error().code != Errc::corrupt) co_return more.error();
    // The walk then scans the manifests: that needs no space, and switches from a damaged copy of the state to another.
    if (!more || !*more) co_return Result<void>();
    for (unsigned turn = 0; turn < turns; ++turn) CO_CHECK(co_await take_turn(work.job, rows));
  }
}

task<Result<void>> OrphanSweeper::mark_group(Context ctx, Assignment work, metadata::GroupId group, const BlockRanges& ranges,
                                             OrphanCandidates& candidates) {
  const BlockQuery query{.kind = BlockQuery::Kind::referenced, .epoch = planted(Bug::orphans_trust_index) ? 0 : work.fence};
  for (BlockWalk blocks(core_.deps.metadata, group, ranges, query); !blocks.done();) {
    CO_TRY(const auto page, co_await blocks.next(ctx));
    CO_CHECK(co_await take_turn(work.job, page.entries));
    for (const BlockWalk::Found& each : page.found) candidates.mark_live(each.block.id);
  }
  co_return Result<void>();
}

task<Result<void>> OrphanSweeper::remove_orphans(Context ctx, std::uint64_t job, Drives& drives,
                                                 const OrphanCandidates& candidates) {
  for (const NotedDrive& each : drives) {
    std::optional<chunkserver::ShardKey> from = first_key(candidates.from());
    while (from && OrphanCandidates::prefix_of(from->block) <= candidates.last()) {
      CO_TRY(const auto page, co_await each.drive.list_before(ctx, each.position, *from, kOrphansPerPage));
      std::vector<chunkserver::ShardKey> orphans;
      std::uint64_t bytes = 0, looked_at = 0;
      for (const chunkserver::ShardInfo& shard : page.shards) {
        if (OrphanCandidates::prefix_of(shard.key.block) > candidates.last()) break;
        ++looked_at;
        if (!candidates.orphan(shard.key.block)) continue;
        orphans.push_back(shard.key);
        bytes += shard.length;
      }
      CO_CHECK(co_await take_turn(job, page.shards.size()));
      const std::uint64_t count = orphans.size();
      if (count != 0) CO_CHECK(co_await each.drive.store->remove(ctx, std::move(orphans)));
      shards_.add(count);
      bytes_.add(bytes);
      from = next_page(page);
      const auto progress = work_.edit();
      progress->shards_done += looked_at;
      progress->removed_shards += count;
      progress->removed_bytes += bytes;
    }
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
