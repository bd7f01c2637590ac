// The worker's care of the repository: prunes, purges, locks and verifications, one at a time.
#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"
#include "common/text.h"
#include "maintenance/backup/condition.h"
#include "maintenance/backup/passphrases.h"
#include "maintenance/backup/purges.h"
#include "maintenance/backup/repository/locks.h"
#include "maintenance/backup/row_writer.h"
#include "maintenance/backup/worker.h"

namespace gabion::backup {
namespace {

constexpr Duration kCareTick = std::chrono::milliseconds(100);
constexpr Duration kPurgeRetry = std::chrono::seconds(1);
constexpr std::uint64_t kPruneSeconds = 86400, kPruneRetrySeconds = 3600;
constexpr Duration kRelockRetry = std::chrono::minutes(10);
constexpr WallMicros kRelockEarly = 2 * 86'400'000'000ULL;
constexpr int kConfigurationPurges = 3;  // a survey may store a snapshot meanwhile

Outcome failed_outcome(const Error& error) {
  Outcome outcome;
  outcome.set_error(error.message);
  return outcome;
}

std::string removed_text(const repository::Removed& removed) {
  std::string text = fmt::format("dropped {} rows, rewrote {} packs, deleted {} files of {}", removed.rows,
                                 removed.rewritten_packs, removed.files, format_size(removed.bytes));
  if (removed.waiting_files != 0)
    text += fmt::format("; {} unused files are kept for a day, or until their locks end", removed.waiting_files);
  if (removed.locked_files != 0) text += fmt::format("; the target has locked {} unused files", removed.locked_files);
  return text;
}

}  // namespace

// An interrupted step has no outcome, so the next worker repeats it.
void Worker::finish(Outcome& into, Outcome outcome, std::uint64_t number) {
  if (stopping()) return;
  into = std::move(outcome);
  into.set_number(number);
  into.set_finished_us(work_.clock.wall());
  changed_ = true;
  if (into.error().empty()) return;
  LOG(warn, "backup", "a verification, prune or lock failed", field("backup", definition_.name()), field("error", into.error()));
}

task<void> Worker::keep_caring() {
  for (; !stopping(); co_await work_.clock.sleep(kCareTick)) {
    if (const std::uint64_t wanted = definition_.purges_wanted(); wanted > purges_seen_) {
      const auto done = co_await purge_wanted();
      if (done) purges_seen_ = wanted;
      if (!done) co_await stopping_->sleep(work_.clock, kPurgeRetry);
    }
    co_await keep_locked();
    co_await verify_if_due();
    // A prune that was stamped by a wrong clock must not put off the next one.
    const WallMicros now = work_.clock.believed(), last = status_.prune().finished_us();
    const std::uint64_t age = seconds_since(std::max(last > work_.clock.wall() ? 0 : last, definition_.created_us()), now);
    const bool due = repository_ && age >= (status_.prune().error().empty() ? kPruneSeconds : kPruneRetrySeconds);
    if (const std::uint64_t wanted = definition_.prunes_wanted(); due || wanted > status_.prune().number()) {
      Outcome outcome = co_await prune();
      finish(*status_.mutable_prune(), std::move(outcome), wanted);
    }
  }
}

task<Result<repository::Repository>> Worker::open_for_care() {
  if (has_yielded_ || displaced_since_) co_return Error(Errc::conflict, std::string(kSecondWriter));
  co_return co_await work_.backups.open(work_.soon(), definition_, is_set_function(stopping_));
}

repository::Pace Worker::pace() {
  return [this](std::uint64_t bytes) { return take_bandwidth(work_, bytes, stopping_); };
}

task<Result<void>> Worker::hold(metadata::BucketId id) {
  cared_for_ = id;
  while (!stopping() && buckets_.contains(id) && buckets_.at(id).busy) co_await work_.clock.sleep(kCareTick);
  if (stopping()) co_return Error(Errc::cancelled, "the backup is stopping");
  co_return Result<void>();
}

task<Result<repository::Removed>> Worker::exclusively(metadata::BucketId id, task<Result<repository::Removed>> step) {
  CO_CHECK(co_await hold(id));
  auto removed = co_await std::move(step);
  cared_for_.reset();
  co_return removed;
}

task<void> Worker::keep_locked() {
  if (definition_.lock_seconds() == 0) {
    changed_ = changed_ || status_.has_lock();
    status_.clear_lock();
    status_.clear_locked_until_us();
    co_return;
  }
  if (repository_ && std::exchange(doubts_locks_, false)) co_await compare_locks();
  const WallMicros now = work_.clock.believed(), until = now + lock_span(definition_);
  const bool is_due = status_.locked_until_us() < now + definition_.lock_seconds() * 1'000'000 + kRelockEarly;
  if (!is_due || !repository_ || work_.clock.now() < relock_at_) co_return;
  relock_at_ = work_.clock.now() + kRelockRetry;
  const auto count = co_await extend_locks(until);
  Outcome outcome = count ? Outcome() : failed_outcome(count.error());
  if (count) {
    outcome.set_summary(fmt::format("locked {} files until {}", *count, iso_date(until)));
    status_.set_locked_until_us(until);
    relock_at_ = TimePoint::min();
  }
  finish(*status_.mutable_lock(), std::move(outcome), 0);
}

// An older copy of the repository has older locks.
task<void> Worker::compare_locks() {
  const auto until = co_await repository::locks_last_until(*repository_);
  if (!until || *until / 1'000'000 >= status_.locked_until_us() / 1'000'000) co_return;
  status_.set_locked_until_us(*until);
  changed_ = true;
}

task<Result<std::uint64_t>> Worker::extend_locks(WallMicros until) {
  // A pass that began before the lock was set writes files without it.
  CO_CHECK(co_await wait_for_survey());
  std::vector<metadata::BucketId> busy;
  for (const auto& [id, bucket] : buckets_) {
    if (bucket.busy) busy.push_back(id);
  }
  for (const metadata::BucketId id : busy) CO_CHECK(co_await hold(id));
  cared_for_.reset();
  CO_TRY(repository::Repository repository, co_await open_for_care());
  co_return co_await repository::extend_locks(std::move(repository), until, retired_unlock_files(definition_), pace());
}

task<Outcome> Worker::prune() {
  const auto keep = repository::parse_keep(definition_.keep());
  if (!keep) co_return failed_outcome(keep.error());
  const auto repository = co_await open_for_care();
  if (!repository) co_return failed_outcome(repository.error());
  const auto saved = co_await repository->buckets();
  if (!saved) co_return failed_outcome(saved.error());
  Outcome outcome;
  repository::Removed sum;
  const auto take = [&](const std::string& subject, const Result<repository::Removed>& removed) {
    if (removed) return add_removed(sum, *removed);
    add_finding(outcome, fmt::format("{}: {}", subject, removed.error().message));
    outcome.set_error(outcome.findings(0));
  };
  for (const repository::SavedBucket& bucket : *saved) {
    if (stopping()) co_return outcome;
    const auto removed =
        co_await exclusively(bucket.info.bucket().id(), repository::prune_bucket(*repository, bucket.id, *keep, pace()));
    take("bucket " + (bucket.info.bucket().name().empty() ? bucket.id : bucket.info.bucket().name()), removed);
  }
  if (outcome.error().empty()) take("configuration", co_await repository::prune_config(*repository, *keep, pace()));
  outcome.set_summary(removed_text(sum));
  co_return outcome;
}

task<Result<void>> Worker::purge_wanted() {
  CO_TRY(auto purges, co_await work_.backups.purges(work_.soon(), definition_.repository()));
  for (Outcome& wanted : purges) {
    if (wanted.finished_us() != 0) continue;
    const auto removed = co_await purge(wanted.order());
    if (stopping()) co_return Error(Errc::cancelled, "the backup is stopping");
    if (removed) wanted.set_summary(removed_text(*removed));
    if (!removed) wanted.set_error(removed.error().message);
    wanted.set_finished_us(work_.clock.wall());
    CO_CHECK(co_await work_.backups.write_purge(work_.soon(), definition_.repository(), wanted));
  }
  co_return Result<void>();
}

// Otherwise a later pass could bring back what was purged.
task<Result<void>> Worker::wait_until_saved(const gateway::data::Destruction& what) {
  const WallMicros time = work_.clock.wall();
  survey_at_ = TimePoint::min();
  for (; !stopping(); co_await work_.clock.sleep(kCareTick)) {
    if (!survey_retry_.error.empty()) co_return Error(Errc::unavailable, survey_retry_.error);
    bool saved = mark_.time >= time;
    if (!saved) survey_at_ = TimePoint::min();
    for (const auto& [id, bucket] : buckets_) {
      const bool concerned = what.bucket().empty() ? what.tenant().empty() || bucket.info.bucket().owner() == what.tenant()
                                                   : id == what.bucket_number();
      if (!concerned || bucket.reached.time >= time) continue;
      if (!bucket.retry.error.empty()) co_return Error(Errc::unavailable, bucket.retry.error);
      saved = false;
    }
    if (saved) co_return Result<void>();
  }
  co_return Error(Errc::cancelled, "the backup is stopping");
}

task<Result<repository::Removed>> Worker::purge(std::string order) {
  CO_TRY(const gateway::data::Destruction what, co_await find_order(work_.soon(), work_.keys, std::move(order)));
  CO_CHECK(co_await wait_until_saved(what));
  CO_TRY(const repository::Repository repository, co_await open_for_care());
  CO_TRY(const auto saved, co_await repository.buckets());
  repository::Removed sum;
  for (const repository::SavedBucket& bucket : saved) {
    // Its newest commit may have what the order destroyed.
    if (!bucket.problem.empty() && (bucket.info.bucket().id() == 0 || concerns(what, bucket))) {
      co_return Error(Errc::corrupt, bucket.problem);
    }
    if (!concerns(what, bucket)) continue;
    CO_TRY(const auto removed, co_await exclusively(bucket.info.bucket().id(), backup::purge(repository, what, bucket, pace())));
    add_removed(sum, removed);
  }
  if (what.tenant().empty() || !what.object().empty()) co_return sum;
  for (int attempt = 1;; ++attempt) {
    CO_TRY(const repository::Config newest, co_await repository.config(std::nullopt));
    const repository::EditConfig redact = [&](std::string_view snapshot) { return work_.redact(snapshot, newest.content, what); };
    const auto removed = co_await repository::purge_config(repository, redact, pace());
    if (!removed && removed.error().code == Errc::conflict && attempt < kConfigurationPurges) continue;
    CO_CHECK(removed);
    add_removed(sum, *removed);
    co_return sum;
  }
}

}  // namespace gabion::backup
