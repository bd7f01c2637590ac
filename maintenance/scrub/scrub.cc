#include "maintenance/scrub/scrub.h"

#include <algorithm>

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/log.h"
#include "common/rate_limit.h"
#include "maintenance/blocks/block_indexer.h"
#include "maintenance/scrub/tier_check.h"

namespace gabion::gateway::data {
namespace {

using chunkserver::DriveCheck;

constexpr std::size_t kManifestsPerPage = 256;
// Reads are large, unless a rate limit would then keep the position from advancing.
constexpr std::size_t kScrubReadMin = 128 * KiB, kScrubReadMax = 4 * MiB;
constexpr Duration kScrubReadTime = std::chrono::seconds(1);
// A restart repeats about a twentieth of the work, within these bounds.
constexpr int kScrubRepeatedShare = 20;
constexpr Duration kScrubSaveMin = std::chrono::seconds(2), kScrubSaveMax = std::chrono::minutes(1);
constexpr int kSavedEndangeredMax = 10'000;
constexpr std::uint64_t kScannedStepFactor = 16;  // without an index, every step reads all manifests

Error scrub_interrupted() { return {Errc::cancelled, "the job was interrupted"}; }

std::string scrub_position_key(NodeId node) { return fmt::format("{}{}", kScrubPositionRecords, to_string(node)); }

std::string scrub_findings_key(NodeId node) { return fmt::format("health/scrub-findings/{}", to_string(node)); }

DriveScrubPosition encode_check(const DriveId& drive, const DriveCheck& check) {
  DriveScrubPosition out;
  out.set_drive(std::string(drive.raw()));
  out.set_segment(check.next.segment);
  out.set_offset(check.next.offset);
  out.set_end_segment(check.end.segment);
  out.set_end_offset(check.end.offset);
  out.set_end_sequence(check.end_sequence);
  out.set_intact_in_segment(check.intact_in_segment);
  out.mutable_damaged_segments()->Add(check.damaged.begin(), check.damaged.end());
  out.set_shards(check.shards);
  out.set_bytes(check.bytes);
  return out;
}

DriveCheck decode_check(const DriveScrubPosition& stored) {
  return {.next = {stored.segment(), stored.offset()},
          .end = {stored.end_segment(), stored.end_offset()},
          .end_sequence = stored.end_sequence(),
          .intact_in_segment = stored.intact_in_segment(),
          .damaged = {stored.damaged_segments().begin(), stored.damaged_segments().end()},
          .shards = stored.shards(),
          .bytes = stored.bytes()};
}

std::string scope_hash(const AuditScope& scope, Share share) {
  std::string text = fmt::format("{}/{} {} ", share.index, share.count, scope.drives.size());
  for (const AuditScope::Checked& each : scope.drives) text += each.drive.id.raw();
  for (const DriveId& drive : scope.unread) text += drive.raw();
  return sha256(as_bytes(text));
}

}  // namespace

Scrubber::Scrubber(BlockStore& store, Repairer& repairer, ScrubOptions options)
    : Periodic(store.core().deps.clock, {"scrub", "scrub interrupted, will resume", options.retry}),
      core_(store.core()), repairer_(repairer), options_(options) {}

void Scrubber::set_drives(std::vector<LocalDrive> drives) {
  const std::lock_guard lock(mutex_);
  drives_ = std::move(drives);
}

void Scrubber::assign(std::optional<Assignment> assignment) {
  if (work_.assign(std::move(assignment))) wake();
}

Scrubber::Progress Scrubber::progress() const {
  Progress out = work_.progress();
  out.finished = out.finished && out.finished_as == out.share;
  return out;
}

bool Scrubber::goes_on(std::uint64_t job) const {
  const auto now = work_.current();
  return !stopping() && now && now->job == job;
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

task<Result<void>> Scrubber::step(Context ctx) {
  const auto begun = work_.current();
  if (!begun || begun->paused || progress().finished) co_return skipped();
  const auto done = co_await carry_out(ctx, *begun);
  if (done || !goes_on(begun->job)) co_return done ? done : skipped();
  co_return done.error().within(fmt::format("job {}", begun->job));
}

task<Result<void>> Scrubber::carry_out(Context ctx, Assignment work) {
  CO_CHECK(co_await load_position(ctx, work));
  if (work.deep) {
    const auto statistics = co_await core_.deps.metadata.statistics(ctx);
    if (statistics) work_.edit()->objects_total = statistics->objects / work.share.count;
  }
  CO_TRY(AuditScope scope, co_await read_drives(ctx, work));
  if (std::string hash = scope_hash(scope, work.share); hash != audit_.scope()) {
    const std::uint64_t bad = audit_.report().bad_shards();  // they may have been repaired since
    audit_.Clear();
    audit_.set_scope(std::move(hash));
    audit_.mutable_report()->set_bad_shards(bad);
  }
  if (audit_.stage() == ScrubPosition::Audit::BLOCKS) CO_CHECK(co_await audit_blocks(ctx, work, std::move(scope)));
  if (audit_.stage() == ScrubPosition::Audit::TIERS) CO_CHECK(co_await audit_tiers(ctx, work));
  if (options_.objects != nullptr) {
    if (audit_.stage() == ScrubPosition::Audit::OBJECTS) CO_CHECK(co_await verify_objects(ctx, work));
    audit_.set_stage(ScrubPosition::Audit::DONE);
    audit_.mutable_report()->set_job(work.job);
    audit_.mutable_report()->set_workers(work.share.count);
    const std::string key = fmt::format("{}{}", kScrubRecords, work.share.index);
    CO_CHECK(co_await options_.objects->records().write(ctx, key, audit_.report().SerializeAsString()));
  }
  const ScrubReport& report = audit_.report();
  const auto progress = work_.edit();
  if (progress->job != work.job) co_return scrub_interrupted();
  progress->bad_shards = report.bad_shards();
  progress->unread = report.unread_shards() + report.lost_objects() + report.failed_listings();
  progress->finished = true;
  progress->finished_as = work.share;
  co_return Result<void>();
}

task<Result<void>> Scrubber::load_position(Context ctx, Assignment work) {
  if (job_ == work.job) co_return Result<void>();
  bad_in_step_ = bad_before_restart_ = 0;
  ScrubPosition position;
  if (work.indexed && options_.objects != nullptr) {
    const std::string key = scrub_position_key(options_.self);
    CO_TRY(const auto stored, co_await options_.objects->records().read<ScrubPosition>(ctx, key));
    if (!stored.empty() && stored.front().key == key && stored.front().value.job() == work.job) position = stored.front().value;
    CO_TRY(const auto findings, co_await options_.objects->records().read<ScrubReport>(ctx, scrub_findings_key(options_.self)));
    for (const auto& [name, revision, found] : findings) {
      if (name == scrub_findings_key(options_.self) && found.job() == work.job) bad_before_restart_ = found.bad_shards();
    }
  }
  checks_.clear();
  for (const DriveScrubPosition& drive : position.drives()) {
    if (const auto id = DriveId::from_raw(drive.drive())) checks_[*id] = decode_check(drive);
  }
  audit_ = position.audit();
  job_ = work.job;
  began_ = core_.deps.clock.now();
  save_at_ = began_ + kScrubSaveMin;
  co_return Result<void>();
}

task<void> Scrubber::save_position(Context ctx, Assignment work) {
  const TimePoint now = core_.deps.clock.now();
  if (!work.indexed || options_.objects == nullptr || now < save_at_ || audit_.endangered_size() > kSavedEndangeredMax) co_return;
  save_at_ = now + std::clamp<Duration>((now - began_) / kScrubRepeatedShare, kScrubSaveMin, kScrubSaveMax);
  ScrubPosition position;
  position.set_job(work.job);
  for (const auto& [drive, check] : checks_) *position.add_drives() = encode_check(drive, check);
  *position.mutable_audit() = audit_;
  // What was found before this position is not found again.
  auto saved = co_await repairer_.flush(ctx);
  if (saved)
    saved = co_await options_.objects->records().write(ctx, scrub_position_key(options_.self), position.SerializeAsString());
  if (saved && bad_in_step_ != 0) {
    ScrubReport found;
    found.set_job(work.job);
    found.set_bad_shards(std::max(bad_before_restart_, audit_.report().bad_shards() + bad_in_step_));
    saved = co_await options_.objects->records().write(ctx, scrub_findings_key(options_.self), found.SerializeAsString());
  }
  if (!saved) LOG(debug, "scrub", "cannot store the position", field("error", saved.error().message));
}

// A drive that fails stays unread.
task<Result<AuditScope>> Scrubber::read_drives(Context ctx, Assignment work) {
  std::vector<LocalDrive> drives, read;
  {
    const std::lock_guard lock(mutex_);
    drives = drives_;
  }
  std::ranges::sort(drives, {}, &LocalDrive::id);
  {
    const auto progress = work_.edit();
    progress->shards_done = progress->shards_total = progress->bytes_verified = progress->bytes_total = 0;
    progress->finished = false;
  }
  std::vector<task<Result<void>>> reads;
  for (const LocalDrive& drive : drives) {
    const auto status = co_await drive.store->status(ctx);
    if (!status || status->health != chunkserver::DriveHealth::up) continue;
    work_.edit()->shards_total += status->shards;
    work_.edit()->bytes_total += status->shard_bytes;
    if (work.deep) work_.edit()->bytes_total += status->shard_bytes / core_.profile().total() * core_.profile().data;
    reads.push_back(read_drive(ctx, work, drive, status->shards));
    read.push_back(drive);
  }
  const auto done = co_await gather(std::move(reads));
  AuditScope scope;
  scope.unread.insert(work.drives.begin(), work.drives.end());
  for (std::size_t i = 0; i < done.size(); ++i) {
    if (!done[i] && done[i].error().code == Errc::unavailable) continue;
    CO_CHECK(done[i]);
    scope.drives.push_back({read[i], checks_.at(read[i].id)});
    scope.unread.erase(read[i].id);
  }
  co_return scope;
}

task<Result<void>> Scrubber::read_drive(Context ctx, Assignment work, LocalDrive drive, std::uint64_t shards) {
  RateLimit limit(core_.deps.clock, options_.bytes_per_second);
  DriveCheck& check = checks_.try_emplace(drive.id, drive.checks->begin_check()).first->second;
  std::uint64_t counted_shards = 0, counted_bytes = 0;
  for (std::size_t step = kScrubReadMin;;) {
    {
      const std::uint64_t done = check.is_done() ? shards : std::min(shards, check.shards + check.intact_in_segment);
      const auto progress = work_.edit();
      progress->shards_done += done - std::exchange(counted_shards, done);
      progress->bytes_verified += check.bytes - std::exchange(counted_bytes, check.bytes);
    }
    if (check.is_done()) co_return Result<void>();
    const bool on = co_await wait_while_paused(work.job);
    if (!on) co_return scrub_interrupted();
    const TimePoint began = core_.deps.clock.now();
    CO_TRY(check, co_await drive.checks->continue_check(ctx, check, step));
    if (core_.pace.rate() < Pace::kFullSpeed) co_await limit.take(check.bytes - counted_bytes);
    co_await core_.pace.take(check.bytes - counted_bytes);
    step = std::clamp(core_.deps.clock.now() - began < kScrubReadTime ? step * 2 : step / 2, kScrubReadMin, kScrubReadMax);
    co_await save_position(ctx, work);
  }
}

// The position is a block id, which no split or merge of the metadata changes.
task<Result<void>> Scrubber::audit_blocks(Context ctx, Assignment work, AuditScope scope) {
  scope.may_continue = [this, work] { return keeps_share(work); };
  scope.indexed = work.indexed;
  scope.verified = [this, ctx, work](std::uint64_t bytes, bool is_bad) { return count_verified(ctx, work, bytes, is_bad); };
  if (work.indexed) {
    const IndexRewrite rewrite{core_.deps.metadata, core_.deps.clock, work.job, work.share, scope.may_continue};
    CO_TRY(scope.without_index, co_await rewrite_block_index(ctx, rewrite));
  }
  if (!scope.unread.empty()) co_await core_.deps.placement.refresh(ctx);
  const std::uint64_t at_once = options_.shards_at_once * (scope.indexed && scope.without_index.empty() ? 1 : kScannedStepFactor);
  const std::uint64_t width = UINT64_MAX / (work_.progress().shards_total / at_once + 1);
  while (audit_.stage() == ScrubPosition::Audit::BLOCKS) {
    ScrubPosition::Audit next = audit_;
    const BlockRange range{next.next_block(), next.next_block() + std::min(width, UINT64_MAX - next.next_block())};
    const auto strays = co_await audit_shards(core_, ctx, scope, range, next);
    bad_in_step_ = 0;
    if (!strays) co_return strays.error();
    next.mutable_report()->set_bad_shards(std::max(next.report().bad_shards(), bad_before_restart_));
    next.set_next_block(range.last + 1);
    if (range.last == UINT64_MAX) next.set_stage(ScrubPosition::Audit::TIERS);
    audit_ = std::move(next);
    work_.edit()->strays += *strays;
    work_.edit()->bad_shards = audit_.report().bad_shards();
    co_await save_position(ctx, work);
  }
  // Plans that give up a drive go by the stored intents. After a failure, the repairer stores them later.
  (void)co_await repairer_.flush(ctx);
  repairer_.forget_unrepairable();
  repairer_.wake();
  co_return Result<void>();
}

task<void> Scrubber::count_verified(Context ctx, Assignment work, std::uint64_t bytes, bool is_bad) {
  work_.edit()->bytes_verified += bytes;
  if (is_bad && bad_in_step_++ == 0) save_at_ = core_.deps.clock.now();
  if (bad_in_step_ == 0) co_return;
  co_await save_position(ctx, work);
  work_.edit()->bad_shards = audit_.report().bad_shards() + bad_in_step_;
}

// Blocks in a remote class are not in the index. Groups that are split off meanwhile have greater numbers.
task<Result<void>> Scrubber::audit_tiers(Context ctx, Assignment work) {
  TierCheck check(core_, {}, [this, work] { return keeps_share(work); });
  while (!core_.deps.placement.view()->tiers.empty()) {
    CO_TRY(const auto groups, co_await core_.deps.metadata.groups(ctx));
    const auto group = std::ranges::find_if(groups, [&](metadata::GroupId id) {
      return id >= audit_.group() && (!work.indexed || work.share.owns_number(id));
    });
    if (group == groups.end()) {
      if (!check.next_slice()) break;
      // After a restart, the stored position applies to the first slice, which has got at least that far.
      audit_.clear_group();
      audit_.clear_after_manifest();
      continue;
    }
    if (*group != audit_.group()) audit_.clear_after_manifest();
    audit_.set_group(*group);
    const auto walked = co_await audit_tiers_in(ctx, work, *group, check);
    if (!walked && walked.error().code != Errc::corrupt) co_return walked.error();
    if (!walked) audit_.mutable_report()->set_failed_listings(audit_.report().failed_listings() + 1);
    audit_.set_group(*group + 1);
    audit_.clear_after_manifest();
  }
  audit_.set_stage(ScrubPosition::Audit::OBJECTS);
  co_return Result<void>();
}

task<Result<void>> Scrubber::audit_tiers_in(Context ctx, Assignment work, metadata::GroupId group, TierCheck& check) {
  for (;;) {
    CO_TRY(auto page, co_await core_.deps.metadata.manifests(ctx, group, audit_.after_manifest(), kManifestsPerPage));
    if (page.empty()) co_return Result<void>();
    const metadata::ManifestId last = page.back().id;
    if (!work.indexed) std::erase_if(page, [&](const auto& entry) { return !work.share.owns_number(entry.id); });
    TierFindings found;
    co_await check.check(ctx, group, std::move(page), found);
    const bool on = co_await keeps_share(work);
    if (!on) co_return scrub_interrupted();
    add_endangered(audit_, found.suspects);
    ScrubReport& report = *audit_.mutable_report();
    report.set_unread_shards(report.unread_shards() + found.unchecked);
    report.set_unread_tiers(report.unread_tiers() || found.unchecked != 0);
    audit_.set_after_manifest(last);
    co_await save_position(ctx, work);
  }
}

task<Result<void>> Scrubber::verify_objects(Context ctx, Assignment work) {
  const std::set<metadata::ManifestId> endangered(audit_.endangered().begin(), audit_.endangered().end());
  if (!work.deep && endangered.empty()) co_return Result<void>();
  ScrubReport report = audit_.report();
  ObjectScrubber::Scan scan;
  scan.may_continue = [this, work] { return keeps_share(work); };
  scan.from = audit_.objects();
  scan.follows_renames = work.indexed;
  scan.reached = [&](const ObjectScanPosition& position) {
    *audit_.mutable_objects() = position;
    *audit_.mutable_report() = report;
    return save_position(ctx, work);
  };
  if (work.deep) {
    work_.edit()->objects_done = report.verified_objects() + report.decrypted_objects() + report.lost_objects();
    scan.share = work.share;
    scan.verified = [this, &report](const ObjectVerdict& verdict) {
      const auto progress = work_.edit();
      ++progress->objects_done;
      progress->bytes_verified += verdict.size;
      progress->unread = report.unread_shards() + report.lost_objects();
    };
  } else {
    if (audit_.more_endangered()) CO_CHECK(co_await options_.objects->note_overflow(ctx, false));
    scan.manifests = &endangered;
  }
  CO_CHECK(co_await options_.objects->scan(ctx, std::move(scan), report));
  *audit_.mutable_report() = std::move(report);
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
