#include "maintenance/backup/pruner.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "maintenance/backup/condition.h"
#include "maintenance/backup/purges.h"

namespace gabion::backup {
namespace {

constexpr Duration kPurgeRetry = std::chrono::seconds(1);
constexpr std::uint64_t kPruneSeconds = 86400, kPruneRetrySeconds = 3600;
constexpr int kConfigurationAttempts = 3;  // a survey may store a snapshot meanwhile

std::string removed_text(const repository::Removed& removed) {
  std::string text = fmt::format("dropped {} rows, rewrote {} packs, deleted {} files of {}", removed.rows,
                                 removed.rewritten_packs, removed.files, format_size(removed.bytes));
  if (removed.waiting_files != 0)
    text += fmt::format("; {} unused files are kept for a day, or until their locks end", removed.waiting_files);
  if (removed.locked_files != 0) text += fmt::format("; the target has locked {} unused files", removed.locked_files);
  return text;
}

}  // namespace

task<void> Pruner::prune_if_due() {
  // A prune that was stamped by a wrong clock must not put off the next one.
  const WallMicros now = work_.clock.believed(), last = state_.status.prune().finished_us();
  const std::uint64_t age = seconds_since(std::max(last > work_.clock.wall() ? 0 : last, state_.definition.created_us()), now);
  const bool due = state_.is_reachable && age >= (state_.status.prune().error().empty() ? kPruneSeconds : kPruneRetrySeconds);
  if (const std::uint64_t wanted = state_.definition.prunes_wanted(); due || wanted > state_.status.prune().number()) {
    Outcome outcome = co_await prune();
    state_.finish(*state_.status.mutable_prune(), std::move(outcome), wanted);
  }
}

task<Outcome> Pruner::prune() {
  const auto keep = repository::parse_keep(state_.definition.keep());
  if (!keep) co_return failed_outcome(keep.error());
  const auto repository = co_await claim_.open_as_owner();
  if (!repository) co_return failed_outcome(repository.error());
  const auto saved = co_await repository->buckets_and_usage();
  if (!saved) co_return failed_outcome(saved.error());
  Outcome outcome;
  repository::Removed sum;
  const auto take = [&](const std::string& subject, const Result<repository::Removed>& removed) {
    if (removed) return add_removed(sum, *removed);
    add_finding(outcome, fmt::format("{}: {}", subject, removed.error().message));
    outcome.set_error(outcome.findings(0));
  };
  const bool is_full = std::ranges::any_of(state_.buckets, [](const auto& entry) { return entry.second.found_no_room; });
  // A locked target frees nothing sooner.
  const auto prune_one =
      is_full && state_.definition.lock_seconds() == 0 ? repository::prune_when_full : repository::prune_bucket;
  for (const repository::SavedBucket& bucket : *saved) {
    if (state_.stopping()) co_return outcome;
    const repository::Keep kept = bucket.id == repository::kUsageShelf ? repository::Keep() : *keep;
    const auto removed =
        co_await state_.exclusively(bucket.info.bucket().id(), prune_one(*repository, bucket.id, kept, state_.pace()));
    take("bucket " + (bucket.info.bucket().name().empty() ? bucket.id : bucket.info.bucket().name()), removed);
  }
  for (int attempt = 1; outcome.error().empty(); ++attempt) {
    const auto removed = co_await repository::prune_config(*repository, *keep, state_.pace());
    if (!removed && removed.error().code == Errc::conflict && attempt < kConfigurationAttempts) continue;
    take("configuration", removed);
    break;
  }
  outcome.set_summary(removed_text(sum));
  co_return outcome;
}

task<void> Pruner::purge_if_wanted() {
  const std::uint64_t wanted = state_.definition.purges_wanted();
  if (wanted <= purges_seen_) co_return;
  const auto done = co_await purge_wanted();
  if (done) purges_seen_ = wanted;
  if (!done) co_await state_.stop_flag->sleep(work_.clock, kPurgeRetry);
}

task<Result<void>> Pruner::purge_wanted() {
  CO_TRY(auto purges, co_await work_.backups.purges(work_.soon(), state_.definition.repository()));
  for (Outcome& wanted : purges) {
    if (wanted.finished_us() != 0) continue;
    const auto removed = co_await purge(wanted.order());
    if (state_.stopping()) co_return Error(Errc::cancelled, "the backup is stopping");
    if (removed) wanted.set_summary(removed_text(*removed));
    if (!removed) wanted.set_error(removed.error().message);
    wanted.set_finished_us(work_.clock.wall());
    CO_CHECK(co_await work_.backups.write_purge(work_.soon(), state_.definition.repository(), wanted));
  }
  co_return Result<void>();
}

// Otherwise a later pass could bring back what was purged.
task<Result<void>> Pruner::wait_until_saved(const gateway::data::Destruction& what) {
  const WallMicros time = work_.clock.wall();
  state_.survey_at = TimePoint::min();
  for (; !state_.stopping(); co_await work_.clock.sleep(kWorkerTick)) {
    if (!state_.survey_retry.error.empty()) co_return Error(Errc::unavailable, state_.survey_retry.error);
    bool saved = state_.mark.time >= time;
    if (!saved) state_.survey_at = TimePoint::min();
    for (const auto& [id, bucket] : state_.buckets) {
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

task<Result<repository::Removed>> Pruner::purge(std::string order) {
  CO_TRY(const gateway::data::Destruction what, co_await find_order(work_.soon(), work_.keys, std::move(order)));
  CO_CHECK(co_await wait_until_saved(what));
  CO_TRY(const repository::Repository repository, co_await claim_.open_as_owner());
  CO_TRY(const auto saved, co_await repository.buckets());
  repository::Removed sum;
  for (const repository::SavedBucket& bucket : saved) {
    // Its newest commit may have what the order destroyed.
    if (!bucket.problem.empty() && (bucket.info.bucket().id() == 0 || concerns(what, bucket))) {
      co_return Error(Errc::corrupt, bucket.problem);
    }
    if (!concerns(what, bucket)) continue;
    CO_TRY(const auto removed,
           co_await state_.exclusively(bucket.info.bucket().id(), backup::purge(repository, what, bucket, state_.pace())));
    add_removed(sum, removed);
  }
  if (what.tenant().empty() || !what.object().empty()) co_return sum;
  for (int attempt = 1;; ++attempt) {
    CO_TRY(const repository::Config newest, co_await repository.config(std::nullopt));
    const repository::EditConfig redact = [&](std::string_view snapshot) { return work_.redact(snapshot, newest.content, what); };
    const auto removed = co_await repository::purge_config(repository, redact, state_.pace());
    if (!removed && removed.error().code == Errc::conflict && attempt < kConfigurationAttempts) continue;
    CO_CHECK(removed);
    add_removed(sum, *removed);
    co_return sum;
  }
}

}  // namespace gabion::backup
