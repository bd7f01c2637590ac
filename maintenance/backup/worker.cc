#include "maintenance/backup/worker.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/check.h"
#include "common/log.h"
#include "maintenance/backup/bucket_pass.h"

namespace gabion::backup {
namespace {

constexpr Duration kProgressInterval = std::chrono::seconds(2);  // between reports that nobody waits for
constexpr Duration kIdlePass = std::chrono::hours(24);
constexpr Duration kUnreadablePass = std::chrono::minutes(10);
constexpr unsigned kFailuresToFailFlush = 3, kFailedOpensToYield = 5;
constexpr int kUnreadableShown = 20;

}  // namespace

Worker::Worker(const Work& work, Backup backup) : work_(work), state_(work, std::move(backup)) {}

void Worker::start(const Executor& executor) {
  spawn(executor, gate_, "survey for a backup", surveyor_.run());
  for (std::size_t lane = 0; lane < work_.lanes; ++lane) spawn(executor, gate_, "back up buckets", keep_passing());
  spawn(executor, gate_, "report on a backup", keep_reporting());
  spawn(executor, gate_, "maintain a repository", run_maintenance());
}

task<void> Worker::stop() {
  state_.stop_flag->set();
  co_await gate_.close();
}

void Worker::update(const Definition& definition) {
  if (definition.flushes_wanted() < state_.definition.flushes_wanted()) return;
  if (definition.flushes_wanted() > state_.definition.flushes_wanted()) {
    const auto hurry = [](Retry& retry) {
      retry.failures = 0;
      retry.backoff.reset();
      retry.at = TimePoint::min();
    };
    hurry(state_.survey_retry);
    for (auto& [id, bucket] : state_.buckets) hurry(bucket.retry);
  }
  // A later token tells a cluster that is put back to before this change that the repository knows more.
  const auto newest_unlock = [](const Definition& one) {
    return one.unlock_files().empty() ? "" : one.unlock_files().rbegin()->name();
  };
  if (newest_unlock(definition) != newest_unlock(state_.definition)) {
    claim_.renew_at_next_survey();
    state_.survey_at = TimePoint::min();
  }
  if (definition.lock_seconds() != state_.definition.lock_seconds()) locks_.retry_now();
  state_.definition = definition;
}

bool Worker::cannot_open() const { return surveyor_.failed_opens() >= kFailedOpensToYield && !state_.status_changed; }

bool Worker::may_eject() const {
  if (!state_.is_ejecting()) return false;
  const Status status = current_status();
  return std::max(status.flushes_done(), status.flushes_failed()) >= state_.definition.ejecting_flush();
}

task<void> Worker::run_maintenance() {
  for (; !state_.stopping(); co_await work_.clock.sleep(kWorkerTick)) {
    co_await pruner_.purge_if_wanted();
    co_await locks_.extend_if_due();
    co_await verifier_.verify_if_due();
    co_await pruner_.prune_if_due();
  }
}

task<void> Worker::keep_passing() {
  while (!state_.stopping()) {
    const auto is_ready = [this, now = work_.clock.now()](metadata::BucketId id) {
      const FollowedBucket& bucket = state_.buckets.at(id);
      return !bucket.busy && !state_.is_held(id) && now >= bucket.retry.at;
    };
    const auto next = std::find_if(state_.queue.begin(), state_.queue.end(), is_ready);
    // The survey opens the directory again, and sees whether another drive is there.
    if (next != state_.queue.end() && !state_.repository) state_.survey_at = TimePoint::min();
    if (state_.queue.empty() && state_.definition.remote().empty()) state_.repository.reset();
    if (next == state_.queue.end() || !state_.repository) {
      co_await work_.clock.sleep(kWorkerTick);
      continue;
    }
    const metadata::BucketId id = *next;
    state_.queue.erase(next);
    co_await pass(id);
  }
}

task<void> Worker::pass(metadata::BucketId id) {
  FollowedBucket& bucket = state_.buckets.at(id);
  GABION_CHECK(!bucket.busy && !state_.is_held(id), "a bucket of the repository has one writer at a time");
  const Mark mark = state_.mark;
  PassOrder order;
  order.info = bucket.info;
  order.thorough = bucket.needs_thorough_pass(mark, work_.clock.now());
  order.epoch = state_.reported_epoch;
  order.writer = claim_.writer();
  order.first_epoch = state_.first_epoch;
  order.stopping = state_.stop_flag;
  Progress sum;
  order.progress = [this, &bucket, &sum](const Progress& progress) {
    bucket.scanning = progress.scanning;
    state_.status_changed = true;
    // The usage history is not among the saved versions, and has no restore points that could have a gap.
    if (bucket.is_usage()) return;
    sum.versions += progress.versions;
    sum.bytes += progress.bytes;
    state_.status.set_versions(state_.status.versions() + progress.versions);
    state_.status.set_bytes(state_.status.bytes() + progress.bytes);
    if (progress.gap && !(progress.scanning && state_.is_catching_up())) state_.status.set_gap_us(work_.clock.wall());
  };
  bucket.queued = false;
  bucket.busy = true;
  const repository::Repository repository = *state_.repository;
  auto passed = co_await pass_bucket(work_, state_.definition, repository, order);
  if (passed) {
    // A pass that failed may have committed.
    const bool is_expected =
        bucket.cursor.id().empty() || bucket.retry.backoff.has_failed() || passed->found == bucket.cursor.SerializeAsString();
    if (!is_expected) surveyor_.schedule_full_comparison();
    if (passed->found != passed->cursor.SerializeAsString()) {
      if (!bucket.is_usage()) surveyor_.note_committed(id);
      state_.latest.note(state_.saved_id(id), order.info.deleted_us() == 0 ? passed->commit : "");
    }
    co_await state_.write_latest(repository);
  }
  bucket.busy = false;
  bucket.found_no_room = !passed && repository::is_full(passed.error());
  state_.status_changed = true;
  if (state_.stopping()) co_return;
  if (!passed) {
    state_.status.set_versions(state_.status.versions() - sum.versions);
    state_.status.set_bytes(state_.status.bytes() - sum.bytes);
    const std::string error = fmt::format("bucket {}: {}", bucket.info.bucket().name(), passed.error().message);
    LOG(warn, "backup", "a backup waits", field("backup", state_.definition.name()), field("error", error));
    bucket.retry.fail(work_.clock.now(), error);
    // The survey opens the repository again, with the remote's current credentials.
    state_.survey_at = std::min(state_.survey_at, work_.clock.now() + kLookInterval / 2);
    state_.enqueue(id);
    co_return;
  }
  bucket.retry = Retry();
  const bool had_unreadable = bucket.lacks_contents();
  bucket.cursor = std::move(passed->cursor);
  bucket.scanning = bucket.cursor.scanning();
  const bool has_unreadable = bucket.lacks_contents();
  if ((order.thorough && passed->caught_up) || (has_unreadable && !had_unreadable)) {
    bucket.idle_until = work_.clock.now() + (has_unreadable ? kUnreadablePass : kIdlePass);
  }
  if (!passed->caught_up || (order.info.deleted_us() != 0 && bucket.info.deleted_us() == 0)) {
    state_.enqueue(id);
  } else if (order.info.deleted_us() != 0) {
    std::erase(state_.queue, id);
    state_.buckets.erase(id);
  } else if (bucket.is_sound()) {
    bucket.reached = mark;
  }
}

Status Worker::current_status() const {
  Status out = state_.status;
  if (!state_.is_catching_up()) out.clear_returned_us();
  Mark least = state_.mark;
  const Retry* worst = &state_.survey_retry;
  Retry damage;
  if (state_.surveyed) {
    out.set_buckets(std::ranges::count_if(state_.buckets, [](const auto& entry) { return !entry.second.is_usage(); }));
    out.clear_buckets_scanning();
    out.clear_unreadable();
    out.clear_unreadable_count();
  }
  for (const auto& [id, bucket] : state_.buckets) {
    least.time = std::min(least.time, bucket.reached.time);
    least.flushes = std::min(least.flushes, bucket.reached.flushes);
    if (!bucket.retry.error.empty() && (worst->error.empty() || bucket.retry.failures > worst->failures)) worst = &bucket.retry;
    out.set_buckets_scanning(out.buckets_scanning() + (bucket.scanning || bucket.suspect ? 1 : 0));
    if (!bucket.damage.empty()) damage.error = bucket.damage;
    out.set_unreadable_count(out.unreadable_count() + bucket.cursor.unreadable().size() + bucket.cursor.unlisted());
    for (const Unreadable& version : bucket.cursor.unreadable()) {
      if (out.unreadable_size() == kUnreadableShown) break;
      Unreadable& shown = *out.add_unreadable();
      shown = version;
      shown.set_bucket(bucket.info.bucket().name());
    }
  }
  damage.failures = kFailuresToFailFlush;
  if (!damage.error.empty() && state_.survey_retry.error.empty()) worst = &damage;
  out.set_protected_until_us(least.time);
  out.set_flushes_done(least.flushes);
  out.set_error(worst->error);
  if (worst->failures >= kFailuresToFailFlush) out.set_flushes_failed(state_.definition.flushes_wanted());
  if (out.error().empty()) out.clear_failing_since_us();
  if (!out.error().empty() && out.failing_since_us() == 0) out.set_failing_since_us(work_.clock.wall());
  return out;
}

task<void> Worker::keep_reporting() {
  Status reported;
  for (TimePoint progress_at = TimePoint::min(); !state_.stopping(); co_await work_.clock.sleep(kWorkerTick)) {
    if (!state_.status_changed) continue;
    Status status = current_status();
    state_.status.set_failing_since_us(status.failing_since_us());
    state_.status.set_flushes_failed(status.flushes_failed());
    state_.status.set_returned_us(status.returned_us());
    const bool awaited = status.flushes_done() != reported.flushes_done() || status.error() != reported.error() ||
                         status.flushes_failed() != reported.flushes_failed() || status.epoch() != state_.reported_epoch ||
                         status.verify().finished_us() != reported.verify().finished_us() ||
                         status.prune().finished_us() != reported.prune().finished_us();
    if (!awaited && work_.clock.now() < progress_at) continue;
    state_.status_changed = false;
    progress_at = work_.clock.now() + kProgressInterval;
    status.set_reported_us(work_.clock.wall());
    const auto written = co_await work_.backups.write_status(work_.soon(), state_.definition.name(), status);
    if (written) {
      state_.reported_epoch = status.epoch();
      reported = std::move(status);
    } else {
      state_.status_changed = true;
      co_await state_.stop_flag->sleep(work_.clock, kLookInterval);
    }
  }
}

}  // namespace gabion::backup
