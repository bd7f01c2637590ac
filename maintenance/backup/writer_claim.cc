#include "maintenance/backup/writer_claim.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/log.h"
#include "maintenance/backup/bucket_pass.h"
#include "maintenance/backup/claim.h"
#include "maintenance/backup/passphrases.h"

namespace gabion::backup {
namespace {

constexpr std::string_view kSecondWriter =
    "another running copy of this cluster, such as a clone, backs up to this repository. Remove the backup from the copy. If "
    "this is the original, stop the copy and restart this node";

}  // namespace

// A new worker takes the repository over. If its predecessor is still running and does not lose its lease, the two belong to
// different copies of the cluster: the predecessor takes the repository back, and the new worker yields.
task<Result<void>> WriterClaim::keep(repository::Repository repository) {
  constexpr Duration kLeaseLossTime = std::chrono::seconds(10), kLastCommitTime = std::chrono::seconds(30);
  CO_TRY(const Claim found, co_await read_claim(repository.target(), state_.definition.id()));
  if (claim_.writer() == 0) claim_.set_writer(repository.environment().rng->below(UINT64_MAX) + 1);
  const bool is_own = found.writer() == claim_.writer();
  const bool is_displaced = !is_own && claim_.epoch() != 0 && found.epoch() >= claim_.epoch();
  const TimePoint now = work_.clock.now();
  displaced_since_ = is_displaced ? std::optional(displaced_since_.value_or(now)) : std::nullopt;
  has_yielded_ = has_yielded_ || (is_displaced && found.contested());
  if (has_yielded_ || (displaced_since_ && now < *displaced_since_ + kLeaseLossTime)) {
    co_return Error(Errc::conflict, std::string(kSecondWriter));
  }
  if (is_own && !wants_new_claim_) co_return Result<void>();
  if (!is_own) state_.latest.clear();
  if (claim_.epoch() == 0 && found.epoch() > state_.first_epoch) CO_CHECK(co_await adopt_passphrases(repository));
  if (is_displaced) {
    LOG(warn, "backup", "another copy of this cluster has written to the repository", field("backup", state_.definition.name()));
    state_.status.set_gap_us(work_.clock.wall());
    contested_until_ = now + 2 * work_.interval + kLastCommitTime;
    state_.knows_saved = false;
  }
  Claim next = claim_;
  next.set_epoch(std::max(state_.status.epoch(), found.epoch()) + 1);
  next.set_contested(is_displaced);
  // A full target must still be pruned, so the next survey tries again.
  const auto written = co_await write_claim(repository.target(), state_.definition.id(), next);
  if (!written) co_return is_displaced ? written : Result<void>();
  claim_ = std::move(next);
  displaced_since_.reset();
  if (std::exchange(wants_new_claim_, false)) co_await begin_epoch();
  co_return Result<void>();
}

task<Result<repository::Repository>> WriterClaim::open_as_owner() {
  if (has_yielded_ || displaced_since_) co_return Error(Errc::conflict, std::string(kSecondWriter));
  co_return co_await work_.backups.open(work_.soon(), state_.definition, is_set_function(state_.stop_flag));
}

// A bucket that is no longer followed is scanned again, and the times since its last commit count as a gap.
task<Result<void>> WriterClaim::check_epochs(const std::vector<repository::SavedBucket>& saved) {
  std::uint64_t latest = state_.status.epoch();
  for (const repository::SavedBucket& bucket : saved) {
    BucketCursor cursor;
    if (bucket.info.cluster() != state_.cluster || !cursor.ParseFromString(bucket.cursor)) continue;
    if (cursor.id() != state_.definition.id() || cursor.epoch() <= state_.status.epoch()) continue;
    LOG(warn, "backup", "the repository has changes that this cluster lacks: the cluster was put back or cloned",
        field("backup", state_.definition.name()), field("bucket", bucket.info.bucket().name()));
    CO_CHECK(co_await stop_following(work_, state_.definition, bucket.info.bucket().id()));
    state_.status.set_gap_us(work_.clock.wall());
    latest = std::max<std::uint64_t>(latest, cursor.epoch());
  }
  state_.status.set_epoch(latest);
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
  state_.status.set_epoch(std::max(state_.status.epoch(), claim_.epoch()) + 1);
  state_.status_changed = true;
  const TimePoint end = work_.clock.now() + kPatience;
  while (!state_.stopping() && state_.reported_epoch != state_.status.epoch() && work_.clock.now() < end)
    co_await work_.clock.sleep(kPoll);
}

}  // namespace gabion::backup
