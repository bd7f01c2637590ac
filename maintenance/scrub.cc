#include "maintenance/scrub.h"

#include <fmt/format.h>

#include "common/log.h"
#include "gateway/data/group_walk.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kShardsPerPage = 256;
constexpr std::size_t kManifestsPerPage = 256;
constexpr std::size_t kAwayMax = 200'000;  // strays looked after in one scrub
constexpr std::size_t kEndangeredMax = 100'000;  // manifests whose objects are searched for

}  // namespace

Scrubber::Scrubber(BlockStore& store, Repairer& repairer, ScrubOptions options)
    : core_(store.core()), repairer_(repairer), options_(options), background_(store.core().deps.clock, options.retry) {}

void Scrubber::start(const Executor& executor) {
  background_.start(executor, [this] { return cycle(); });
}

void Scrubber::set_drives(std::vector<LocalDrive> drives) {
  const std::lock_guard lock(mutex_);
  drives_ = std::move(drives);
}

void Scrubber::assign(std::optional<Assignment> assignment) {
  if (work_.assign(std::move(assignment))) background_.wake();
}

Scrubber::Progress Scrubber::progress() const {
  Progress out = work_.progress();
  out.finished = out.finished && out.finished_as == out.share;
  return out;
}

bool Scrubber::goes_on(std::uint64_t job) const {
  const auto now = work_.current();
  return !background_.stopping() && now && now->job == job;
}

// False when there is nothing to go on with.
task<bool> Scrubber::wait_while_paused(std::uint64_t job) {
  for (;;) {
    const auto now = work_.current();
    if (!goes_on(job) || !now) co_return false;
    if (!now->paused) co_return true;
    co_await core_.deps.clock.sleep(std::chrono::milliseconds(500));
  }
}

task<bool> Scrubber::keeps_share(Assignment work) {
  const bool on = co_await wait_while_paused(work.job);
  const auto now = work_.current();
  co_return on && now && now->share == work.share;
}

task<void> Scrubber::cycle() {
  const auto begun = work_.current();
  if (!begun || begun->paused || progress().finished) co_return;
  Context ctx;
  ctx.priority = Priority::background;
  const auto done = co_await carry_out(ctx, *begun);
  if (done || done.error().code == Errc::cancelled || !goes_on(begun->job)) co_return;
  LOG(warn, "scrub", "scrub interrupted, will restart", field("job", begun->job), field("error", done.error().message));
}

task<Result<void>> Scrubber::carry_out(Context ctx, Assignment work) {
  Audit audit;
  audit.work = work;
  {
    const std::lock_guard lock(mutex_);
    audit.drives = drives_;
  }
  CO_CHECK(co_await verify_drives(ctx, work.job, audit.drives));
  for (const auto& [drive, found] : verified_) {
    audit.findings.bad.insert(found.bad.begin(), found.bad.end());
    audit.findings.away.insert(found.away.begin(), found.away.end());
  }
  for (const DriveId& drive : work.drives) {
    if (!verified_.contains(drive)) audit.unread.emplace(drive, 0);
  }
  if (!audit.unread.empty()) co_await core_.deps.placement.refresh(ctx);
  CO_CHECK(co_await find_owners(ctx, audit));
  if (options_.objects != nullptr) {
    CO_CHECK(co_await verify_objects(ctx, audit));
    audit.report.set_job(work.job);
    audit.report.set_workers(work.share.count);
    const std::string key = fmt::format("{}{}", kScrubRecords, work.share.index);
    CO_CHECK(co_await options_.objects->records().write(ctx, key, audit.report.SerializeAsString()));
  }
  const auto progress = work_.edit();
  if (progress->job != work.job) co_return Error(Errc::cancelled, "the job was interrupted");
  progress->bad_shards = audit.report.bad_shards();
  progress->unread = audit.report.unread_shards() + audit.report.lost_objects() + audit.report.failed_listings();
  progress->finished = true;
  progress->finished_as = work.share;
  co_return Result<void>();
}

// Those that this job has not read yet. A drive that fails stays unverified.
task<Result<void>> Scrubber::verify_drives(Context ctx, std::uint64_t job, std::vector<LocalDrive> drives) {
  if (std::exchange(verified_job_, job) != job) verified_.clear();
  {
    const auto progress = work_.edit();
    const Share share = progress->share;
    *progress = {};
    progress->job = job;
    progress->share = share;
    for (const auto& [drive, found] : verified_) {
      progress->shards_total = progress->shards_done += found.shards;
      progress->bytes_verified += found.bytes;
    }
  }
  std::vector<task<Result<Findings>>> work;
  std::vector<DriveId> read;
  for (const LocalDrive& drive : drives) {
    if (verified_.contains(drive.id)) continue;
    const auto status = co_await drive.store->status(ctx);
    if (!status || status->health != chunkserver::DriveHealth::up) continue;
    work_.edit()->shards_total += status->shards;
    work.push_back(verify_drive(ctx, job, drive));
    read.push_back(drive.id);
  }
  auto found = co_await gather(std::move(work));
  Result<void> outcome;
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (found[i]) verified_.emplace(read[i], *std::move(found[i]));
    else if (found[i].error().code != Errc::unavailable) outcome = found[i].error();
  }
  co_return outcome;
}

task<Result<void>> Scrubber::verify_objects(Context ctx, Audit& audit) {
  ObjectScrubber::Scan scan;
  scan.may_continue = [this, work = audit.work] { return keeps_share(work); };
  if (!audit.work.deep) {
    if (audit.endangered.empty()) co_return Result<void>();
    if (audit.more_endangered) CO_CHECK(co_await options_.objects->note_overflow(ctx, false));
    scan.manifests = &audit.endangered;
    co_return co_await options_.objects->scan(ctx, std::move(scan), audit.report);
  }
  const auto statistics = co_await core_.deps.metadata.statistics(ctx);
  if (statistics) work_.edit()->objects_total = statistics->objects / audit.work.share.count;
  scan.share = audit.work.share;
  scan.verified = [this, &audit](const ObjectVerdict& verdict) {
    const auto progress = work_.edit();
    ++progress->objects_done;
    progress->bytes_verified += verdict.size;
    progress->unread = audit.report.unread_shards() + audit.report.lost_objects();
  };
  co_return co_await options_.objects->scan(ctx, std::move(scan), audit.report);
}

bool Scrubber::is_away(const DriveId& drive, const chunkserver::ShardKey& key) const {
  const auto view = core_.deps.placement.view();
  const auto homes = view->possible_homes(key.block, key.index);
  return !homes.empty() && std::ranges::none_of(homes, [&](std::size_t home) { return view->drives[home].id == drive; });
}

task<Result<Scrubber::Findings>> Scrubber::verify_drive(Context ctx, std::uint64_t job, LocalDrive drive) {
  RateLimit limit(core_.deps.clock, options_.bytes_per_second);
  Findings findings;
  std::optional<chunkserver::ShardKey> from = chunkserver::ShardKey();
  while (from) {
    CO_TRY(const auto page, co_await drive.store->list(ctx, *from, kShardsPerPage));
    for (const chunkserver::ShardInfo& shard : page.shards) {
      const bool on = co_await wait_while_paused(job);
      if (!on) co_return Error(Errc::cancelled, "the job was interrupted");
      co_await limit.take(shard.length);
      co_await core_.work_limit.take(shard.length);
      const auto good = co_await drive.verify(ctx, shard.key);
      // Removed since it was listed: it is looked for with the manifests.
      const bool damaged = !good && good.error().code == Errc::corrupt;
      if (!good && !damaged && good.error().code != Errc::not_found) co_return good.error();
      if (damaged) findings.bad.emplace(drive.id, shard.key);
      if (is_away(drive.id, shard.key) && findings.away.size() < kAwayMax) findings.away.emplace(drive.id, shard.key);
      ++findings.shards;
      findings.bytes += shard.length;
      const auto progress = work_.edit();
      ++progress->shards_done;
      progress->bytes_verified += shard.length;
    }
    from = page.more && !page.shards.empty() ? next_key(page.shards.back().key) : std::nullopt;
  }
  co_return findings;
}

task<Result<void>> Scrubber::find_owners(Context ctx, Audit& audit) {
  GroupWalk groups(core_.deps.metadata);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) break;
    const auto walked = co_await find_owners_in(ctx, *group, audit);
    if (walked) continue;
    if (walked.error().code != Errc::corrupt) co_return walked.error();
    LOG(error, "scrub", "cannot list the rest of a group's manifests", field("group", *group),
        field("error", walked.error().message));
    audit.report.set_failed_listings(audit.report.failed_listings() + 1);
  }
  for (const auto& [drive, shards] : audit.unread) {
    if (shards == 0) continue;
    audit.report.add_unread_drives(std::string(drive.raw()));
    audit.report.set_unread_shards(audit.report.unread_shards() + shards);
  }
  audit.endangered.merge(audit.tiers.suspects);
  audit.more_endangered = audit.more_endangered || audit.tiers.has_more_suspects;
  audit.report.set_unread_shards(audit.report.unread_shards() + audit.tiers.unchecked);
  audit.report.set_unread_tiers(audit.tiers.unchecked != 0);
  repairer_.forget_unrepairable();
  repairer_.wake();
  co_return Result<void>();
}

task<Result<void>> Scrubber::find_owners_in(Context ctx, metadata::GroupId group, Audit& audit) {
  metadata::ManifestId after = 0;
  for (;;) {
    const bool on = co_await keeps_share(audit.work);
    if (!on) co_return Error(Errc::cancelled, "the job was interrupted");
    CO_TRY(auto page, co_await core_.deps.metadata.manifests(ctx, group, after, kManifestsPerPage));
    if (page.empty()) co_return Result<void>();
    after = page.back().id;
    for (const auto& entry : page) {
      for (int i = 0; i < entry.manifest.blocks_size(); ++i) {
        const auto block = block_ref(entry.manifest, entry.id, i);
        if (block) co_await look_at(ctx, *block, audit);
      }
    }
    std::erase_if(page, [&](const auto& entry) { return !audit.work.share.owns_number(entry.id); });
    const MayContinue may_continue = [this, work = audit.work] { return keeps_share(work); };
    co_await check_tier_blocks(core_, ctx, std::move(page), 0, may_continue, audit.tiers);
  }
}

task<void> Scrubber::look_at(Context ctx, BlockRef block, Audit& audit) {
  const auto view = core_.deps.placement.view();
  const BlockLayout layout(block);
  unsigned failed_here = 0, down_elsewhere = 0;
  for (unsigned shard = 0; shard < layout.shards(); ++shard) {
    const auto home = view->home(block, shard);
    if (!home) continue;
    if (const auto unread = audit.unread.find(view->drives[*home].id); unread != audit.unread.end()) {
      ++unread->second;
      ++failed_here;
      continue;
    }
    if (!view->up(*home)) ++down_elsewhere;
    // One that is on its way is looked after by the rebalance.
    if (!view->former_homes(block, shard).empty()) continue;
    const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
    for (const LocalDrive& drive : audit.drives) {
      if (view->drives[*home].id == drive.id) {
        const bool broken = co_await look_at_home(ctx, block, shard, drive, audit.findings.bad);
        failed_here += broken ? 1 : 0;
        audit.report.set_bad_shards(audit.report.bad_shards() + (broken ? 1 : 0));
      } else if (audit.findings.away.contains({drive.id, key})) {
        co_await remove_stray(ctx, block, shard, drive);
      }
    }
  }
  // Bad shards on other nodes are not known here. Repair finds those blocks (loss_watch.h).
  if (failed_here == 0 || failed_here + down_elsewhere <= layout.shards() - layout.needed()) co_return;
  if (audit.endangered.size() < kEndangeredMax) audit.endangered.insert(block.manifest);
  else audit.more_endangered = true;
}

task<bool> Scrubber::look_at_home(Context ctx, BlockRef block, unsigned shard, const LocalDrive& drive, const Shards& bad) {
  const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
  bool broken = bad.contains({drive.id, key});
  if (!broken) {
    const auto info = co_await drive.store->stat(ctx, key);
    broken = !info && info.error().code == Errc::not_found;
  }
  if (!broken) co_return false;
  core_.repairs.add(block, shard);
  const auto progress = work_.edit();
  ++progress->bad_shards;
  co_return true;
}

// Only when home has the shard, whole and good, by the ring that is current from the look to the removal.
task<void> Scrubber::remove_stray(Context ctx, BlockRef block, unsigned shard, const LocalDrive& drive) {
  const auto view = core_.deps.placement.view();
  const RingsInUse::Mark mark = core_.move_rings.mark(view->epoch());
  ctx.ring_epoch = view->epoch();  // a chunk server that knows a newer ring refuses what was decided by this one
  const auto home = view->home(block, shard);
  if (!home || !view->up(*home) || view->drives[*home].id == drive.id) co_return;
  const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
  const auto good = co_await view->drives[*home].store->sum(ctx, key);
  if (!good || good->length != BlockLayout(block).shard_bytes()) co_return;
  if (core_.deps.placement.view()->epoch() != view->epoch() || core_.deps.placement.behind()) co_return;
  const auto removed = co_await drive.store->remove(ctx, std::vector<chunkserver::ShardKey>(1, key));
  if (!removed) co_return;
  const auto progress = work_.edit();
  ++progress->strays;
}

}  // namespace gabion::gateway::data
