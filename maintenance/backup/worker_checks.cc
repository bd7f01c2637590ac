// How the worker notices that the repository lacks files, or that it or the cluster was put back or cloned.
#include <algorithm>
#include <set>
#include <utility>

#include "common/for_each_index.h"
#include "common/log.h"
#include "maintenance/backup/claim.h"
#include "maintenance/backup/passphrases.h"
#include "maintenance/backup/repository/latest.h"
#include "maintenance/backup/repository/repair.h"
#include "maintenance/backup/worker.h"

namespace gabion::backup {

void Worker::doubt_repository() {
  knows_saved_ = false;
  forget_commits();
  compare_all_at_ = survey_at_ = TimePoint::min();
}

// Any older copy of the whole repository lacks the latest commit, so that one bucket usually stands for all.
task<Result<std::vector<std::string>>> Worker::compare_buckets(repository::Repository repository, bool all) {
  constexpr std::size_t kBucketsComparedAtOnce = 16;
  constexpr Duration kCompareAllInterval = std::chrono::hours(1);
  all = all || !buckets_.contains(last_committed_);
  std::map<metadata::BucketId, std::string> expected;
  for (const auto& [id, bucket] : buckets_) {
    if (bucket.cursor.id().empty() || bucket.busy || (!all && id != last_committed_)) continue;
    expected.emplace(id, bucket.cursor.SerializeAsString());
  }
  std::vector<metadata::BucketId> ids;
  ids.reserve(expected.size());
  for (const auto& [id, cursor] : expected) ids.push_back(id);
  std::vector<std::string> lacking;
  const auto compare = [&](std::size_t i) -> task<Result<void>> {
    const auto saved = co_await repository.bucket(repository::bucket_id(cluster_, ids[i]));
    if (!saved && saved.error().code != Errc::not_found) co_return saved.error();
    const auto now = buckets_.find(ids[i]);
    if (now == buckets_.end() || now->second.busy || now->second.retry.backoff.has_failed()) co_return Result<void>();
    const std::string& cursor = expected.at(ids[i]);
    if (now->second.cursor.SerializeAsString() != cursor || (saved && saved->cursor == cursor)) co_return Result<void>();
    lacking.push_back(now->second.info.bucket().name());
    enqueue(ids[i]);
    co_return Result<void>();
  };
  CO_CHECK(co_await for_each_index(ids.size(), kBucketsComparedAtOnce, compare));
  if (!all && !lacking.empty()) co_return co_await compare_buckets(std::move(repository), true);
  if (all) compare_all_at_ = work_.clock.now() + kCompareAllInterval;
  if (!buckets_.contains(last_committed_) && !ids.empty()) last_committed_ = ids.front();
  if (lacking.empty()) co_return lacking;
  knows_saved_ = false;
  forget_commits();
  LOG(warn, "backup", "the repository lacks what was saved to it; saving that again", field("backup", definition_.name()),
      field("buckets", lacking.size()));
  co_return lacking;
}

task<Result<void>> Worker::find_missing_files(repository::Repository repository) {
  constexpr std::size_t kBucketsListedAtOnce = 8;
  const auto unlocks = co_await apply_unlock_files(repository, definition_);
  if (!unlocks && unlocks.error().code != Errc::denied) co_return unlocks;  // a lock ends in time
  CO_TRY(const bool has_configuration, co_await repository::seems_whole(repository, repository::kConfigShelf));
  if (!has_configuration) {
    const auto newest = co_await repository.config(std::nullopt);
    configuration_is_damaged_ = !newest || !newest->problem.empty();
    CO_CHECK(co_await save_configuration(repository));
  }
  std::vector<metadata::BucketId> ids;
  ids.reserve(buckets_.size());
  for (const auto& [id, bucket] : buckets_) ids.push_back(id);
  // seems_whole() adds up the packs' sizes, so the new pack of a running pass can make up for one that was cut short. For
  // `backup now`, a look that meets a pass is repeated, and the catalogue is verified if the bucket stays busy.
  constexpr Duration kPassPatience = std::chrono::seconds(5), kPoll = std::chrono::milliseconds(50);
  const bool is_asked_for = definition_.flushes_wanted() > mark_.flushes;
  const TimePoint give_up = work_.clock.now() + kPassPatience;
  const auto idle_cursor = [this](metadata::BucketId id) -> std::optional<std::string> {
    const auto bucket = buckets_.find(id);
    if (bucket == buckets_.end()) return "";
    return bucket->second.busy ? std::nullopt : std::optional(bucket->second.cursor.SerializeAsString());
  };
  const auto may_wait = [&] { return is_asked_for && !stopping() && work_.clock.now() < give_up; };
  const auto look = [&](std::size_t i) -> task<Result<void>> {
    bool whole = false, met_a_pass = false;
    do {
      while (!idle_cursor(ids[i]) && may_wait()) co_await work_.clock.sleep(kPoll);
      const auto before = idle_cursor(ids[i]);
      CO_TRY(whole, co_await repository::seems_whole(repository, repository::bucket_id(cluster_, ids[i])));
      met_a_pass = is_asked_for && (!before || before != idle_cursor(ids[i]));
    } while (whole && met_a_pass && may_wait());
    const auto bucket = buckets_.find(ids[i]);
    if (bucket != buckets_.end() && (!whole || met_a_pass || !bucket->second.damage.empty())) bucket->second.suspect = true;
    co_return Result<void>();
  };
  co_return co_await for_each_index(ids.size(), kBucketsListedAtOnce, look);
}

// A bucket that is no longer followed is scanned again, and the times since its last commit count as a gap.
task<Result<void>> Worker::check_epochs(const std::vector<repository::SavedBucket>& saved) {
  std::uint64_t latest = status_.epoch();
  for (const repository::SavedBucket& bucket : saved) {
    BucketCursor cursor;
    if (bucket.info.cluster() != cluster_ || !cursor.ParseFromString(bucket.cursor)) continue;
    if (cursor.id() != definition_.id() || cursor.epoch() <= status_.epoch()) continue;
    LOG(warn, "backup", "the repository has changes that this cluster lacks: the cluster was put back or cloned",
        field("backup", definition_.name()), field("bucket", bucket.info.bucket().name()));
    CO_CHECK(co_await stop_following(work_, definition_, bucket.info.bucket().id()));
    status_.set_gap_us(work_.clock.wall());
    latest = std::max<std::uint64_t>(latest, cursor.epoch());
  }
  status_.set_epoch(latest);
  co_return Result<void>();
}

// A new worker takes the repository over. If its predecessor is still running and does not lose its lease, the two belong to
// different copies of the cluster: the predecessor takes the repository back, and the new worker yields.
task<Result<void>> Worker::keep_claim(repository::Repository repository) {
  constexpr Duration kLeaseLossTime = std::chrono::seconds(10), kLastCommitTime = std::chrono::seconds(30);
  CO_TRY(const Claim found, co_await read_claim(repository.target(), definition_.id()));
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
  if (!is_own) forget_commits();
  if (claim_.epoch() == 0 && found.epoch() > first_epoch_) CO_CHECK(co_await adopt_passphrases(repository));
  if (is_displaced) {
    LOG(warn, "backup", "another copy of this cluster has written to the repository", field("backup", definition_.name()));
    status_.set_gap_us(work_.clock.wall());
    contested_until_ = now + 2 * work_.interval + kLastCommitTime;
    knows_saved_ = false;
  }
  Claim next = claim_;
  next.set_epoch(std::max(status_.epoch(), found.epoch()) + 1);
  next.set_contested(is_displaced);
  // A full target must still be pruned, so the next survey tries again.
  const auto written = co_await write_claim(repository.target(), definition_.id(), next);
  if (!written) co_return is_displaced ? written : Result<void>();
  claim_ = std::move(next);
  displaced_since_.reset();
  if (std::exchange(wants_new_claim_, false)) co_await begin_epoch();
  co_return Result<void>();
}

// This cluster was put back, perhaps to before a passphrase was replaced.
task<Result<void>> Worker::adopt_passphrases(repository::Repository repository) {
  CO_TRY(const repository::UnlockFiles present, co_await repository::read_unlock_files(repository));
  std::set<std::string> known = retired_unlock_files(definition_);
  for (const UnlockFile& file : definition_.unlock_files()) known.insert(file.name());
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
  CO_TRY(definition_, co_await work_.backups.change(work_.soon(), definition_.name(), edit));
  co_return Result<void>();
}

void Worker::note_commit(std::string id, std::string commit) {
  constexpr std::size_t kLatestPartsMax = 256;
  std::erase_if(latest_, [&](const auto& part) { return part.first == id; });
  if (!commit.empty()) latest_.emplace_back(std::move(id), std::move(commit));
  if (latest_.size() > kLatestPartsMax) latest_.pop_front();
  latest_has_changed_ = true;
}

// They may be those of another copy of the repository.
void Worker::forget_commits() {
  latest_has_changed_ = latest_has_changed_ || !latest_.empty();
  latest_.clear();
}

// Some providers take one write a second to an object, so it is put off while more passes wait.
task<void> Worker::write_latest(repository::Repository repository) {
  constexpr Duration kLatestInterval = std::chrono::seconds(2), kPoll = std::chrono::milliseconds(10);
  if (!queue_.empty() && work_.clock.now() < latest_due_) co_return;
  while (is_writing_latest_) co_await work_.clock.sleep(kPoll);
  if (stopping() || !std::exchange(latest_has_changed_, false)) co_return;
  is_writing_latest_ = true;
  latest_due_ = work_.clock.now() + kLatestInterval;
  repository::Commits commits(latest_.begin(), latest_.end());
  const auto written = co_await repository::write_latest(std::move(repository), std::move(commits));
  latest_has_changed_ = latest_has_changed_ || !written;
  is_writing_latest_ = false;
}

// A cluster whose metadata is full must still be backed up, so the wait for the status is short.
task<void> Worker::begin_epoch() {
  constexpr Duration kPatience = std::chrono::seconds(2), kPoll = std::chrono::milliseconds(10);
  status_.set_epoch(std::max(status_.epoch(), claim_.epoch()) + 1);
  changed_ = true;
  const TimePoint end = work_.clock.now() + kPatience;
  while (!stopping() && reported_epoch_ != status_.epoch() && work_.clock.now() < end) co_await work_.clock.sleep(kPoll);
}

}  // namespace gabion::backup
