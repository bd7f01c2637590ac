#include "maintenance/backup/writer_claim.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/log.h"
#include "maintenance/backup/bucket_pass.h"
#include "maintenance/backup/passphrases.h"
#include "maintenance/remotes/places.h"
#include "metadata/rollback.h"

namespace gabion::backup {

// A worker that starts and finds a foreign token belongs to a cluster that was put back, and continues. One that finds it later
// has met a clone that nothing else has told from its original. It begins a new term, which holds the clone.
task<Result<void>> WriterClaim::keep(repository::Repository repository) {
  using Token = remotes::Standing::Token;
  constexpr Duration kLastCommitTime = std::chrono::seconds(30);
  remotes::Ownership& ownership = work_.backups.places().ownership();
  Context ctx;
  ctx.deadline = work_.clock.now() + kTokenTime;
  CO_TRY(remotes::Standing standing, co_await ownership.check(ctx, place_of(state_.definition), token_file(repository)));
  if (writer_ == 0) writer_ = repository.environment().rng->below(UINT64_MAX) + 1;
  const bool is_starting = token_count_ == 0;
  if (!is_starting && !standing.needs_renewal && !wants_new_token_) co_return Result<void>();
  if (standing.token != Token::own) state_.latest.clear();
  if (standing.token == Token::foreign && is_starting) CO_CHECK(co_await adopt_passphrases(repository));
  const bool is_displaced = standing.token == Token::foreign && !is_starting;
  if (is_displaced) {
    LOG(warn, "backup", "another copy of this cluster has written to the repository", field("backup", state_.definition.name()));
    state_.status.set_gap_us(work_.clock.wall());
    ++standing.next.term;
    has_met_clone_ = true;
  }
  if (is_displaced || standing.was_handed_over) {
    contested_until_ = work_.clock.now() + 2 * work_.interval + kLastCommitTime;
    state_.knows_saved = false;
  }
  // The epochs of a successor then lie above all that were in use when this worker began.
  standing.next.count = std::max<std::uint64_t>(standing.next.count, state_.status.epoch() + 1);
  const auto renewed = co_await ownership.renew(ctx, standing, token_file(repository));
  // A full target must still be pruned, so the next survey tries again.
  if (!renewed) co_return is_displaced ? renewed : Result<void>();
  token_count_ = standing.next.count;
  wants_new_token_ = false;
  co_return Result<void>();
}

task<Result<repository::Repository>> WriterClaim::open_as_owner() {
  return work_.backups.open_as_owner(work_.soon(), state_.definition, is_set_function(state_.stop_flag));
}

// A bucket that is no longer followed is scanned again, and the times since its last commit count as a gap.
task<Result<void>> WriterClaim::check_epochs(const std::vector<repository::SavedBucket>& saved) {
  std::uint64_t latest = state_.status.epoch();
  WallMicros lost_until = 0;
  for (const repository::SavedBucket& bucket : saved) {
    BucketCursor cursor;
    if (bucket.info.cluster() != state_.cluster || !cursor.ParseFromString(bucket.cursor)) continue;
    if (cursor.id() != state_.definition.id() || cursor.epoch() <= state_.status.epoch()) continue;
    LOG(warn, "backup", "the repository has changes that this cluster lacks: the cluster was put back or cloned",
        field("backup", state_.definition.name()), field("bucket", bucket.info.bucket().name()));
    CO_CHECK(co_await stop_following(work_, state_.definition, bucket.info.bucket().id()));
    state_.status.set_gap_us(work_.clock.wall());
    latest = std::max<std::uint64_t>(latest, cursor.epoch());
    lost_until = std::max(lost_until, bucket.committed_us);
  }
  if (lost_until != 0 && !has_met_clone_) {
    CO_CHECK(co_await metadata::note_rollback(work_.metadata, work_.soon(), work_.clock, "the backup " + state_.definition.name(),
                                              state_.mark.time, lost_until));
  }
  state_.status.set_epoch(latest);
  co_return Result<void>();
}

task<Result<void>> WriterClaim::repeat_revocations(repository::Repository repository, WallMicros committed) {
  CO_TRY(const metadata::Rollback lost, co_await metadata::last_rollback(work_.metadata, work_.soon()));
  const bool is_lost = committed > lost.from_us() && committed <= std::max(lost.noticed_us(), lost.until_us());
  if (!is_lost || !work_.repeat_revocations) co_return Result<void>();
  const auto repeat = [&]() -> task<Result<void>> {
    CO_TRY(repository::Config first, co_await repository.config(lost.from_us()));
    CO_TRY(repository::Config last, co_await repository.config(std::nullopt));
    const WallMicros after = first.time_us <= lost.from_us() ? first.time_us : 0;
    // What is created after the rollback is newer than the lost period, unless the clock has gone back too.
    const WallMicros before =
        std::min<WallMicros>(last.time_us, lost.until_us() < lost.noticed_us() ? lost.until_us() : lost.from_us());
    co_return co_await work_.repeat_revocations(state_.definition, std::move(first.content), std::move(last.content), after,
                                                before);
  };
  const auto repeated = co_await repeat();
  // Damage must not stop the backup for good.
  if (repeated || repeated.error().code != Errc::corrupt) co_return repeated;
  LOG(error, "backup", "cannot read what was revoked in the lost period", field("error", repeated.error().message));
  co_return Result<void>();
}

// This cluster was put back, perhaps to before a passphrase was replaced.
task<Result<void>> WriterClaim::adopt_passphrases(repository::Repository repository) {
  CO_TRY(const repository::UnlockFiles present, co_await repository::read_unlock_files(repository));
  std::set<std::string> known = retired_unlock_files(state_.definition);
  for (const UnlockFile& file : state_.definition.unlock_files()) known.insert(file.name());
  if (std::ranges::all_of(present, [&](const auto& file) { return known.contains(file.first); })) co_return Result<void>();
  const Backups::Edit edit = [&](Definition& one) {
    const std::set<std::string> retired = retired_unlock_files(one);
    repository::UnlockFiles wanted = present;
    std::erase_if(wanted, [&](const auto& file) { return retired.contains(file.first); });
    for (const UnlockFile& file : one.unlock_files()) {
      if (!present.contains(file.name())) one.add_retired_unlocks(file.name());
    }
    one.clear_unlock_files();
    remember_unlock_files(repository, wanted, one);
  };
  CO_TRY(state_.definition, co_await work_.backups.change(work_.soon(), state_.definition.name(), edit));
  co_return Result<void>();
}

// A cluster whose metadata is full must still be backed up, so the wait for the status is short.
task<void> WriterClaim::begin_epoch() {
  constexpr Duration kPatience = std::chrono::seconds(2), kPoll = std::chrono::milliseconds(10);
  state_.status.set_epoch(std::max<std::uint64_t>(state_.status.epoch(), token_count_) + 1);
  state_.status_changed = true;
  const TimePoint end = work_.clock.now() + kPatience;
  while (!state_.stopping() && state_.reported_epoch != state_.status.epoch() && work_.clock.now() < end)
    co_await work_.clock.sleep(kPoll);
}

}  // namespace gabion::backup
