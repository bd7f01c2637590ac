#include "maintenance/backup/lock_keeper.h"

#include <fmt/format.h>

#include "common/text.h"
#include "maintenance/backup/condition.h"
#include "maintenance/backup/passphrases.h"
#include "maintenance/backup/repository/locks.h"

namespace gabion::backup {
namespace {

constexpr Duration kRelockRetry = std::chrono::minutes(10);
constexpr WallMicros kRelockEarly = 2 * 86'400'000'000ULL;

}  // namespace

task<void> LockKeeper::extend_if_due() {
  if (state_.definition.lock_seconds() == 0) {
    state_.status_changed = state_.status_changed || state_.status.has_lock();
    state_.status.clear_lock();
    state_.status.clear_locked_until_us();
    co_return;
  }
  const std::uint64_t survey = surveyor_.thorough_surveys();
  if (state_.repository && std::exchange(compared_survey_, survey) != survey) co_await compare_locks();
  const WallMicros now = work_.clock.believed(), until = now + lock_span(state_.definition);
  const bool is_due = state_.status.locked_until_us() < now + state_.definition.lock_seconds() * 1'000'000 + kRelockEarly;
  if (!is_due || !state_.repository || work_.clock.now() < relock_at_) co_return;
  relock_at_ = work_.clock.now() + kRelockRetry;
  const auto count = co_await extend_locks(until);
  Outcome outcome = count ? Outcome() : failed_outcome(count.error());
  if (count) {
    outcome.set_summary(fmt::format("locked {} files until {}", *count, iso_date(until)));
    state_.status.set_locked_until_us(until);
    relock_at_ = TimePoint::min();
  }
  state_.finish(*state_.status.mutable_lock(), std::move(outcome), 0);
}

// An older copy of the repository has older locks.
task<void> LockKeeper::compare_locks() {
  const auto until = co_await repository::locks_last_until(*state_.repository);
  if (!until || *until / 1'000'000 >= state_.status.locked_until_us() / 1'000'000) co_return;
  state_.status.set_locked_until_us(*until);
  state_.status_changed = true;
}

task<Result<std::uint64_t>> LockKeeper::extend_locks(WallMicros until) {
  // A pass that began before the lock was set writes files without it.
  CO_CHECK(co_await surveyor_.wait_for_survey());
  std::vector<metadata::BucketId> busy;
  for (const auto& [id, bucket] : state_.buckets) {
    if (bucket.busy) busy.push_back(id);
  }
  for (const metadata::BucketId id : busy) {
    CO_CHECK(co_await state_.hold(id));
    state_.release();
  }
  CO_TRY(repository::Repository repository, co_await claim_.open_as_owner());
  co_return co_await repository::extend_locks(std::move(repository), until, retired_unlock_files(state_.definition),
                                              state_.pace());
}

}  // namespace gabion::backup
