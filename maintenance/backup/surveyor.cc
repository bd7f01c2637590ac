#include "maintenance/backup/surveyor.h"

#include <algorithm>
#include <set>

#include "common/crypto/digest.h"
#include "common/for_each_index.h"
#include "common/log.h"
#include "gateway/data/group_walk.h"
#include "gateway/links/change_record.h"
#include "maintenance/backup/passphrases.h"
#include "maintenance/backup/repository/latest.h"
#include "maintenance/backup/repository/repair.h"
#include "maintenance/remotes/alarm_record.h"

namespace gabion::backup {
namespace {

constexpr Duration kScanTimeout = std::chrono::seconds(30);

}  // namespace

std::string configuration_digest(std::string_view snapshot) { return sha256(as_bytes(snapshot)); }

task<void> Surveyor::run() {
  for (; !state_.stopping(); co_await work_.clock.sleep(kWorkerTick)) {
    if (!co_await is_survey_due()) continue;
    const TimePoint began = work_.clock.now();
    state_.survey_at = began + work_.interval;
    const auto done = co_await survey();
    // A burst of new buckets must not keep it surveying.
    const TimePoint now = work_.clock.now();
    look_at_ = now + std::min(work_.interval, std::max(kLookInterval, 10 * (now - began)));
    state_.status_changed = true;
    if (done || state_.stopping()) {
      state_.survey_retry = Retry();
      continue;
    }
    LOG(warn, "backup", "a backup waits", field("backup", state_.definition.name()), field("error", done.error().message));
    state_.is_reachable = false;
    state_.repository.reset();
    positions_.clear();  // what they have reported is lost
    state_.survey_retry.fail(now, done.error().message);
  }
}

task<bool> Surveyor::is_survey_due() {
  const TimePoint now = work_.clock.now();
  if (!state_.is_reachable) co_return now >= state_.survey_retry.at;
  const bool is_due = now >= state_.survey_at || state_.definition.flushes_wanted() > state_.mark.flushes;
  if (!is_due && now < look_at_) co_return false;
  look_at_ = now + kLookInterval;
  // These changes do not wait for the interval. The points of a bucket begin when it is first followed, and a restore gets the
  // access rights of the last snapshot before its time.
  const bool accounts_changed = co_await have_accounts_changed();
  const auto changes = co_await work_.metadata.directory_changes(lagging(work_.soon()), directory_position_);
  if (!changes) co_return is_due || accounts_changed;
  directory_position_ = changes->position;
  const auto is_covered = [this](const metadata::Bucket& one) { return covers(state_.definition, one); };
  co_return is_due || accounts_changed || !changes->known || std::ranges::any_of(changes->changed, is_covered);
}

task<bool> Surveyor::have_accounts_changed() {
  constexpr std::size_t kRecordsAtOnce = 1000;
  const auto is_urgent = [has_accounts = state_.definition.bucket().empty()](const metadata::Record& record) {
    if (record.key() == gateway::links::kLinksChangedRecord) return true;
    return has_accounts && (record.key().starts_with("iam/") || record.key() == remotes::kAlarmSettingsRecord);
  };
  bool changed = false;
  for (bool more = true; more;) {
    const auto page = co_await work_.metadata.records(lagging(work_.soon()), records_position_, kRecordsAtOnce);
    if (!page) break;
    changed = changed || std::ranges::any_of(page->records, is_urgent);
    records_position_ = page->next;
    more = page->more;
  }
  co_return changed;
}

task<Result<void>> Surveyor::survey() {
  const Mark mark{work_.clock.wall(), state_.definition.flushes_wanted(), ++surveys_begun_, state_.is_ejecting()};
  if (mark.ejects) claim_.renew_at_next_survey();  // so that no copy of the drive has its token
  auto opened = co_await work_.backups.open(work_.soon(), state_.definition, is_set_function(state_.stop_flag));
  failed_opens_ = opened ? 0 : failed_opens_ + 1;
  CO_TRY(repository::Repository repository, std::move(opened));
  CO_TRY(const auto changed, co_await changed_buckets());
  CO_TRY(const auto existing, co_await work_.metadata.buckets(work_.soon()));
  CO_CHECK(co_await claim_.keep(repository));
  const std::string earlier_snapshot = saved_configuration_;
  CO_TRY(repository::SavedBucket head, co_await repository.config_head());
  // A rollback must be noticed while the repository's newest configuration is that of the lost period.
  if (head.commit != configuration_commit_ || earlier_snapshot.empty()) CO_CHECK(co_await follow_saved(repository, existing));
  CO_CHECK(co_await save_configuration(repository, std::move(head)));
  const TimePoint now = work_.clock.now();
  const bool thorough = mark.flushes > state_.mark.flushes || now >= compare_all_at_ || claim_.is_contested();
  CO_CHECK(co_await compare_buckets(repository, thorough));
  if (!state_.knows_saved) CO_CHECK(co_await follow_saved(repository, existing));
  if (!changed || !changed->empty() || saved_configuration_ != earlier_snapshot) co_await claim_.begin_epoch();
  follow(existing);
  if (thorough) {
    const auto looked = co_await find_missing_files(repository);
    if (!looked) schedule_full_comparison();
    CO_CHECK(looked);
    ++thorough_surveys_;
  }
  co_await state_.write_latest(repository);
  state_.repository = std::move(repository);
  state_.is_reachable = true;
  queue_changed(changed, mark, saved_configuration_ != earlier_snapshot);
  state_.mark = mark;
  state_.surveyed = true;
  co_return Result<void>();
}

// Every request changes the usage history. So it is saved whenever anything else is, and otherwise only once an hour.
void Surveyor::queue_changed(const std::optional<std::vector<metadata::BucketId>>& changed, const Mark& mark,
                             bool has_new_snapshot) {
  constexpr Duration kUsageDelayMax = std::chrono::hours(1);
  const TimePoint now = work_.clock.now();
  bool saves = has_new_snapshot || mark.flushes > state_.mark.flushes;
  for (auto& [id, bucket] : state_.buckets) {
    const bool idle = changed && !std::binary_search(changed->begin(), changed->end(), id);
    if (!bucket.is_usage() && (!idle || bucket.busy || bucket.needs_thorough_pass(mark, now))) {
      state_.enqueue(id);
      saves = true;
    }
    if (bucket.is_usage() && !idle) bucket.idle_until = std::min(bucket.idle_until, now + kUsageDelayMax);
    // A snapshot has no epoch. This commit has one, so that the loss of a mere revocation shows as a rollback.
    if (bucket.is_usage() && has_new_snapshot) bucket.idle_until = now;
  }
  for (auto& [id, bucket] : state_.buckets) {
    if (bucket.is_usage() && (saves || bucket.busy || bucket.needs_thorough_pass(mark, now))) state_.enqueue(id);
    if (!bucket.queued && bucket.is_sound()) bucket.reached = mark;
  }
}

task<Result<void>> Surveyor::wait_for_survey() {
  const std::uint64_t wanted = surveys_begun_ + 1;
  for (state_.survey_retry.at = TimePoint::min(); state_.mark.survey < wanted; co_await work_.clock.sleep(kWorkerTick)) {
    if (state_.stopping()) co_return Error(Errc::cancelled, "the backup is stopping");
    if (surveys_begun_ >= wanted && !state_.is_reachable && !state_.survey_retry.error.empty()) {
      co_return Error(Errc::unavailable, state_.survey_retry.error);
    }
    if (surveys_begun_ < wanted) state_.survey_at = TimePoint::min();
  }
  const auto is_pending = [wanted](const auto& entry) {
    const FollowedBucket& bucket = entry.second;
    return bucket.reached.survey < wanted && bucket.is_sound() && bucket.retry.error.empty();
  };
  const TimePoint end = work_.clock.now() + kScanTimeout;
  while (!state_.stopping() && work_.clock.now() < end && std::ranges::any_of(state_.buckets, is_pending)) {
    co_await work_.clock.sleep(kWorkerTick);
  }
  co_return Result<void>();
}

task<Result<std::optional<std::vector<metadata::BucketId>>>> Surveyor::changed_buckets() {
  std::vector<metadata::BucketId> changed;
  bool known = true;
  gateway::data::GroupWalk groups(work_.metadata);
  for (;;) {
    CO_TRY(const auto group, co_await groups.next(work_.soon()));
    if (!group) break;
    // A group without a leader holds up only its own buckets.
    const auto page = co_await work_.metadata.changed_buckets(work_.soon(), *group, positions_[*group]);
    known = known && page && page->known;
    if (!page) continue;
    positions_[*group] = page->position;
    changed.insert(changed.end(), page->buckets.begin(), page->buckets.end());
  }
  std::sort(changed.begin(), changed.end());
  co_return known ? std::optional(std::move(changed)) : std::nullopt;
}

task<Result<void>> Surveyor::save_configuration(repository::Repository repository, repository::SavedBucket head) {
  WallMicros known_until = std::max(state_.mark.time, head.committed_us);
  if (head.commit != configuration_commit_ || saved_configuration_.empty()) {
    CO_CHECK(co_await claim_.repeat_revocations(repository, head.committed_us));
    if (!saved_configuration_.empty()) {
      known_until = head.committed_us;
      schedule_full_comparison();
    }
    // If the newest one is unreadable, storing another does no harm.
    const auto newest = co_await repository.config(std::nullopt);
    saved_configuration_ = newest ? configuration_digest(newest->content) : std::string();
    configuration_commit_ = head.commit;
  }
  CO_TRY(std::string content, co_await snapshots_({.deadline = work_.clock.now() + std::chrono::minutes(5)}));
  std::string digest = configuration_digest(content);
  if (digest == saved_configuration_ && !configuration_is_damaged_) co_return Result<void>();
  saved_configuration_.clear();  // a write that fails may have happened
  const WallMicros now = work_.clock.wall();
  const bool was_away = !head.commit.empty() && std::min(now, work_.clock.believed()) > known_until + state_.usual_lag();
  CO_CHECK(co_await repository.put_config(now, std::move(content), was_away ? known_until : 0));
  CO_TRY(const repository::SavedBucket stored, co_await repository.config_head());
  configuration_commit_ = stored.commit;
  saved_configuration_ = std::move(digest);
  configuration_is_damaged_ = false;
  state_.latest.note(repository::kConfigShelf, stored.commit);
  co_return Result<void>();
}

void Surveyor::save_configuration_again() {
  configuration_is_damaged_ = true;
  state_.survey_at = state_.survey_retry.at = TimePoint::min();
}

// Follows the buckets that the repository does not know to be deleted.
task<Result<void>> Surveyor::follow_saved(repository::Repository repository, const std::vector<metadata::Bucket>& existing) {
  CO_TRY(const auto current, co_await work_.metadata.cluster_state(work_.soon()));
  state_.cluster = current.state.cluster_id();
  CO_TRY(auto saved, co_await repository.buckets_and_usage());
  CO_CHECK(co_await claim_.check_epochs(saved));
  std::erase_if(saved, [](const repository::SavedBucket& one) { return one.id == repository::kUsageShelf; });
  std::set<metadata::BucketId> ids;
  for (const metadata::Bucket& bucket : existing) ids.insert(bucket.id());
  for (repository::SavedBucket& one : saved) {
    const metadata::BucketId id = one.info.bucket().id();
    if (one.info.cluster() != state_.cluster || one.info.deleted_us() != 0 || one.purged_us != 0 || ids.contains(id)) continue;
    if (state_.buckets.contains(id)) continue;
    state_.buckets[id].info = std::move(one.info);
    state_.buckets[id].reached = state_.mark;
  }
  state_.knows_saved = true;
  co_return Result<void>();
}

void Surveyor::follow(const std::vector<metadata::Bucket>& existing) {
  std::set<metadata::BucketId> ids;
  for (const metadata::Bucket& record : existing) {
    if (!covers(state_.definition, record)) continue;
    ids.insert(record.id());
    const auto [entry, added] = state_.buckets.try_emplace(record.id());
    FollowedBucket& bucket = entry->second;
    *bucket.info.mutable_bucket() = record;
    if (!added && bucket.info.deleted_us() == 0) continue;
    // A cluster that was put back gives the number of a lost bucket to a new one, perhaps before that one's last pass.
    bucket.info.clear_deleted_us();
    bucket.info.set_cluster(state_.cluster);
    bucket.info.set_disk(metadata::is_disk(record.id()));
    bucket.reached = state_.mark;
    state_.enqueue(record.id());
  }
  for (auto& [id, bucket] : state_.buckets) {
    if (ids.contains(id) || bucket.info.deleted_us() != 0) continue;
    bucket.info.set_deleted_us(work_.clock.wall());
    state_.enqueue(id);
  }
}

void Surveyor::schedule_full_comparison() {
  state_.knows_saved = false;
  state_.latest.clear();
  compare_all_at_ = state_.survey_at = TimePoint::min();
}

// Any older copy of the whole repository lacks the latest commit, so that one bucket usually stands for all.
task<Result<std::vector<std::string>>> Surveyor::compare_buckets(repository::Repository repository, bool all) {
  constexpr std::size_t kBucketsComparedAtOnce = 16;
  constexpr Duration kCompareAllInterval = std::chrono::hours(1);
  all = all || !state_.buckets.contains(last_committed_);
  std::map<metadata::BucketId, std::string> expected;
  for (const auto& [id, bucket] : state_.buckets) {
    if (bucket.cursor.id().empty() || bucket.busy || (!all && id != last_committed_)) continue;
    expected.emplace(id, bucket.cursor.SerializeAsString());
  }
  std::vector<metadata::BucketId> ids;
  ids.reserve(expected.size());
  for (const auto& [id, cursor] : expected) ids.push_back(id);
  std::vector<std::string> lacking;
  const auto compare = [&](std::size_t i) -> task<Result<void>> {
    const auto saved = co_await repository.bucket(state_.saved_id(ids[i]));
    if (!saved && saved.error().code != Errc::not_found) co_return saved.error();
    const auto now = state_.buckets.find(ids[i]);
    if (now == state_.buckets.end() || now->second.busy || now->second.retry.backoff.has_failed()) co_return Result<void>();
    const std::string& cursor = expected.at(ids[i]);
    if (now->second.cursor.SerializeAsString() != cursor || (saved && saved->cursor == cursor)) co_return Result<void>();
    lacking.push_back(now->second.info.bucket().name());
    state_.enqueue(ids[i]);
    co_return Result<void>();
  };
  CO_CHECK(co_await for_each_index(ids.size(), kBucketsComparedAtOnce, compare));
  if (!all && !lacking.empty()) co_return co_await compare_buckets(std::move(repository), true);
  if (all) compare_all_at_ = work_.clock.now() + kCompareAllInterval;
  if (!state_.buckets.contains(last_committed_) && !ids.empty()) last_committed_ = ids.front();
  if (lacking.empty()) co_return lacking;
  state_.knows_saved = false;
  state_.latest.clear();
  LOG(warn, "backup", "the repository lacks what was saved to it; saving that again", field("backup", state_.definition.name()),
      field("buckets", lacking.size()));
  co_return lacking;
}

task<Result<void>> Surveyor::find_missing_files(repository::Repository repository) {
  using repository::Presence;
  constexpr std::size_t kBucketsListedAtOnce = 8;
  const auto unlocks = co_await apply_unlock_files(repository, state_.definition);
  if (!unlocks && unlocks.error().code != Errc::denied) co_return unlocks;  // a lock ends in time
  CO_TRY(const Presence configuration, co_await repository::check_presence(repository, repository::kConfigShelf));
  if (configuration == Presence::lacking) {
    const auto newest = co_await repository.config(std::nullopt);
    configuration_is_damaged_ = !newest || !newest->problem.empty();
    CO_TRY(repository::SavedBucket head, co_await repository.config_head());
    CO_CHECK(co_await save_configuration(repository, std::move(head)));
  }
  std::vector<metadata::BucketId> ids;
  ids.reserve(state_.buckets.size());
  for (const auto& [id, bucket] : state_.buckets) ids.push_back(id);
  // Uncommitted packs are usually those of a running pass. `backup now` waits for that, and verifies the catalogue if they stay.
  constexpr Duration kPassPatience = std::chrono::seconds(5);
  const bool is_asked_for = state_.definition.flushes_wanted() > state_.mark.flushes;
  const TimePoint give_up = work_.clock.now() + kPassPatience;
  const auto look = [&](std::size_t i) -> task<Result<void>> {
    const std::string saved_id = state_.saved_id(ids[i]);
    CO_TRY(Presence found, co_await repository::check_presence(repository, saved_id));
    if (found == Presence::undecided && is_asked_for) {
      while (state_.is_busy(ids[i]) && !state_.stopping() && work_.clock.now() < give_up) co_await work_.clock.sleep(kWorkerTick);
      CO_TRY(found, co_await repository::check_presence(repository, saved_id));
    }
    const bool is_suspect = found == Presence::lacking || (found == Presence::undecided && is_asked_for);
    const auto bucket = state_.buckets.find(ids[i]);
    if (bucket != state_.buckets.end() && (is_suspect || !bucket->second.damage.empty())) bucket->second.suspect = true;
    co_return Result<void>();
  };
  co_return co_await for_each_index(ids.size(), kBucketsListedAtOnce, look);
}

}  // namespace gabion::backup
