#include "maintenance/backup/worker.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/crypto/digest.h"
#include "common/log.h"
#include "gateway/data/group_walk.h"

namespace gabion::backup {
namespace {

constexpr Duration kWorkerTick = std::chrono::milliseconds(100);
constexpr Duration kLookInterval = std::chrono::seconds(1);      // for buckets that were created or deleted
constexpr Duration kProgressInterval = std::chrono::seconds(2);  // between reports that nobody waits for
constexpr Duration kSurveyDelayMax = std::chrono::seconds(5);
constexpr Duration kIdlePass = std::chrono::hours(24);
constexpr Duration kUnreadablePass = std::chrono::minutes(10);
constexpr unsigned kFailuresToFailFlush = 3, kFailedOpensToYield = 5;
constexpr int kUnreadableShown = 20;

}  // namespace

std::string Worker::digest_of(std::string_view snapshot) { return sha256(as_bytes(snapshot)); }

void Worker::Retry::fail(TimePoint now, std::string why) {
  at = now + backoff.next(now);
  if (++failures > 1 || !error.empty()) error = std::move(why);
}

Worker::Worker(const Work& work, Backup backup)
    : work_(work),
      definition_(std::move(backup.definition)),
      status_(std::move(backup.status)),
      snapshots_(work.snapshots(definition_)) {
  status_.set_id(definition_.id());
  status_.set_node(work.self);
  mark_ = {status_.protected_until_us(), status_.flushes_done()};
  survey_retry_.error = status_.error();
  first_epoch_ = reported_epoch_ = status_.epoch();
}

void Worker::start(const Executor& executor) {
  spawn(executor, gate_, "survey for a backup", keep_surveying());
  for (std::size_t lane = 0; lane < work_.lanes; ++lane) spawn(executor, gate_, "back up buckets", keep_passing());
  spawn(executor, gate_, "report on a backup", keep_reporting());
  spawn(executor, gate_, "care for a repository", keep_caring());
}

task<void> Worker::stop() {
  stopping_->set();
  co_await gate_.close();
}

void Worker::update(const Definition& definition) {
  if (definition.flushes_wanted() < definition_.flushes_wanted()) return;
  if (definition.flushes_wanted() > definition_.flushes_wanted()) {
    const auto hurry = [](Retry& retry) {
      retry.failures = 0;
      retry.backoff.reset();
      retry.at = TimePoint::min();
    };
    hurry(survey_retry_);
    for (auto& [id, bucket] : buckets_) hurry(bucket.retry);
  }
  // A later claim tells a cluster that is put back to before this change that the repository knows more.
  const auto newest_unlock = [](const Definition& one) {
    return one.unlock_files().empty() ? "" : one.unlock_files().rbegin()->name();
  };
  if (newest_unlock(definition) != newest_unlock(definition_)) {
    wants_new_claim_ = true;
    survey_at_ = TimePoint::min();
  }
  if (definition.lock_seconds() != definition_.lock_seconds()) relock_at_ = TimePoint::min();
  definition_ = definition;
}

bool Worker::cannot_open() const { return failed_opens_ >= kFailedOpensToYield && !changed_; }

// --- Surveys ---

task<void> Worker::keep_surveying() {
  for (; !stopping(); co_await work_.clock.sleep(kWorkerTick)) {
    if (!co_await is_survey_due()) continue;
    const TimePoint began = work_.clock.now();
    survey_at_ = began + work_.interval;
    const auto done = co_await survey();
    // A burst of new buckets must not keep it surveying.
    const TimePoint now = work_.clock.now();
    look_at_ = now + std::min(work_.interval, std::max(kLookInterval, 10 * (now - began)));
    changed_ = true;
    if (done || stopping()) {
      survey_retry_ = Retry();
      continue;
    }
    LOG(warn, "backup", "a backup waits", field("backup", definition_.name()), field("error", done.error().message));
    repository_.reset();
    positions_.clear();  // what they have reported is lost
    survey_retry_.fail(now, done.error().message);
  }
}

task<bool> Worker::is_survey_due() {
  const TimePoint now = work_.clock.now();
  if (!repository_) co_return now >= survey_retry_.at;
  if (now >= survey_at_ || definition_.flushes_wanted() > mark_.flushes) co_return true;
  if (now < look_at_) co_return false;
  look_at_ = now + kLookInterval;
  // The points of a bucket begin when it is first followed, so a new one does not wait for the interval.
  const auto changes = co_await work_.metadata.directory_changes(lagging(work_.soon()), directory_position_);
  if (!changes) co_return false;
  directory_position_ = changes->position;
  const auto is_new = [this](const metadata::Bucket& one) { return covers(definition_, one) && !buckets_.contains(one.id()); };
  co_return !changes->known || std::any_of(changes->changed.begin(), changes->changed.end(), is_new);
}

task<Result<void>> Worker::survey() {
  const Mark mark{work_.clock.wall(), definition_.flushes_wanted(), ++surveys_begun_};
  auto opened = co_await work_.backups.open(work_.soon(), definition_, is_set_function(stopping_));
  failed_opens_ = opened ? 0 : failed_opens_ + 1;
  CO_TRY(repository::Repository repository, std::move(opened));
  CO_TRY(const auto changed, co_await changed_buckets());
  CO_TRY(const auto existing, co_await work_.metadata.buckets(work_.soon()));
  CO_CHECK(co_await keep_claim(repository));
  CO_CHECK(co_await save_configuration(repository));
  const TimePoint now = work_.clock.now();
  const bool thorough = mark.flushes > mark_.flushes || now >= compare_all_at_ || now < contested_until_;
  CO_CHECK(co_await compare_buckets(repository, thorough));
  if (!knows_saved_) CO_CHECK(co_await follow_saved(repository, existing));
  if (!changed || !changed->empty()) co_await begin_epoch();
  follow(existing);
  if (thorough) {
    const auto looked = co_await find_missing_files(repository);
    if (!looked) doubt_repository();
    CO_CHECK(looked);
    doubts_locks_ = true;
  }
  co_await write_latest(repository);
  repository_ = std::move(repository);
  for (auto& [id, bucket] : buckets_) {
    const bool idle = changed && !std::binary_search(changed->begin(), changed->end(), id);
    if (!idle || bucket.busy || needs_thorough_pass(bucket, mark)) enqueue(id);
    if (!bucket.queued && bucket.is_sound()) bucket.reached = mark;
  }
  mark_ = mark;
  surveyed_ = true;
  co_return Result<void>();
}

task<Result<std::optional<std::vector<metadata::BucketId>>>> Worker::changed_buckets() {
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

task<Result<void>> Worker::save_configuration(repository::Repository repository) {
  Context ctx;
  ctx.deadline = work_.clock.now() + std::chrono::minutes(5);
  CO_TRY(std::string content, co_await snapshots_(ctx));
  std::string digest = digest_of(content);
  CO_TRY(const repository::SavedBucket head, co_await repository.config_head());
  WallMicros known_until = std::max(mark_.time, head.committed_us);
  if (head.commit != configuration_commit_ || saved_configuration_.empty()) {
    if (!saved_configuration_.empty()) {
      known_until = head.committed_us;
      doubt_repository();
    }
    // If the newest one is unreadable, storing another does no harm.
    const auto newest = co_await repository.config(std::nullopt);
    saved_configuration_ = newest ? digest_of(newest->content) : std::string();
    configuration_commit_ = head.commit;
  }
  if (digest == saved_configuration_ && !configuration_is_damaged_) co_return Result<void>();
  saved_configuration_.clear();  // a write that fails may have happened
  const WallMicros now = work_.clock.wall();
  const auto usual = static_cast<WallMicros>((2 * work_.interval + kSurveyDelayMax) / std::chrono::microseconds(1));
  const bool was_away = !head.commit.empty() && std::min(now, work_.clock.believed()) > known_until + usual;
  CO_CHECK(co_await repository.put_config(now, std::move(content), was_away ? known_until : 0));
  CO_TRY(const repository::SavedBucket stored, co_await repository.config_head());
  configuration_commit_ = stored.commit;
  saved_configuration_ = std::move(digest);
  configuration_is_damaged_ = false;
  note_commit(repository::kConfigShelf, stored.commit);
  co_return Result<void>();
}

// Follows the buckets that the repository does not know to be deleted.
task<Result<void>> Worker::follow_saved(repository::Repository repository, const std::vector<metadata::Bucket>& existing) {
  CO_TRY(const auto current, co_await work_.metadata.cluster_state(work_.soon()));
  cluster_ = current.state.cluster_id();
  CO_TRY(auto saved, co_await repository.buckets());
  CO_CHECK(co_await check_epochs(saved));
  std::set<metadata::BucketId> ids;
  for (const metadata::Bucket& bucket : existing) ids.insert(bucket.id());
  for (repository::SavedBucket& one : saved) {
    const metadata::BucketId id = one.info.bucket().id();
    if (one.info.cluster() != cluster_ || one.info.deleted_us() != 0 || one.purged_us != 0 || ids.contains(id)) continue;
    if (buckets_.contains(id)) continue;
    buckets_[id].info = std::move(one.info);
    buckets_[id].reached = mark_;
  }
  knows_saved_ = true;
  co_return Result<void>();
}

void Worker::follow(const std::vector<metadata::Bucket>& existing) {
  std::set<metadata::BucketId> ids;
  for (const metadata::Bucket& record : existing) {
    if (!covers(definition_, record)) continue;
    ids.insert(record.id());
    const auto [entry, added] = buckets_.try_emplace(record.id());
    Followed& bucket = entry->second;
    *bucket.info.mutable_bucket() = record;
    if (!added && bucket.info.deleted_us() == 0) continue;
    // A cluster that was put back gives the number of a lost bucket to a new one, perhaps before that one's last pass.
    bucket.info.clear_deleted_us();
    bucket.info.set_cluster(cluster_);
    bucket.info.set_disk(metadata::is_disk(record.id()));
    bucket.reached = mark_;
    enqueue(record.id());
  }
  for (auto& [id, bucket] : buckets_) {
    if (ids.contains(id) || bucket.info.deleted_us() != 0) continue;
    bucket.info.set_deleted_us(work_.clock.wall());
    enqueue(id);
  }
}

bool Worker::needs_thorough_pass(const Followed& bucket, const Mark& mark) const {
  const bool asked_for = mark.flushes > bucket.reached.flushes && !bucket.cursor.unreadable().empty();
  return asked_for || work_.clock.now() >= bucket.idle_until;
}

void Worker::enqueue(metadata::BucketId id) {
  if (!std::exchange(buckets_.at(id).queued, true)) queue_.push_back(id);
}

// --- Passes ---

task<void> Worker::keep_passing() {
  while (!stopping()) {
    const auto is_ready = [this, now = work_.clock.now()](metadata::BucketId id) {
      const Followed& bucket = buckets_.at(id);
      return !bucket.busy && id != cared_for_ && now >= bucket.retry.at;
    };
    const auto next = repository_ ? std::find_if(queue_.begin(), queue_.end(), is_ready) : queue_.end();
    if (next == queue_.end()) {
      co_await work_.clock.sleep(kWorkerTick);
      continue;
    }
    const metadata::BucketId id = *next;
    queue_.erase(next);
    co_await pass(id);
  }
}

task<void> Worker::pass(metadata::BucketId id) {
  Followed& bucket = buckets_.at(id);
  const Mark mark = mark_;
  PassOrder order;
  order.info = bucket.info;
  order.thorough = needs_thorough_pass(bucket, mark);
  order.epoch = reported_epoch_;
  order.writer = claim_.writer();
  order.first_epoch = first_epoch_;
  order.stopping = stopping_;
  Progress sum;
  order.progress = [this, &bucket, &sum](const Progress& progress) {
    sum.versions += progress.versions;
    sum.bytes += progress.bytes;
    status_.set_versions(status_.versions() + progress.versions);
    status_.set_bytes(status_.bytes() + progress.bytes);
    if (progress.gap) status_.set_gap_us(work_.clock.wall());
    bucket.scanning = progress.scanning;
    changed_ = true;
  };
  bucket.queued = false;
  bucket.busy = true;
  const repository::Repository repository = *repository_;
  auto passed = co_await pass_bucket(work_, definition_, repository, order);
  if (passed) {
    // A pass that failed may have committed.
    const bool is_expected =
        bucket.cursor.id().empty() || bucket.retry.backoff.has_failed() || passed->found == bucket.cursor.SerializeAsString();
    if (!is_expected) doubt_repository();
    if (passed->found != passed->cursor.SerializeAsString()) {
      last_committed_ = id;
      note_commit(repository::bucket_id(cluster_, id), order.info.deleted_us() == 0 ? passed->commit : "");
    }
    co_await write_latest(repository);
  }
  bucket.busy = false;
  changed_ = true;
  if (stopping()) co_return;
  if (!passed) {
    status_.set_versions(status_.versions() - sum.versions);
    status_.set_bytes(status_.bytes() - sum.bytes);
    const std::string error = fmt::format("bucket {}: {}", bucket.info.bucket().name(), passed.error().message);
    LOG(warn, "backup", "a backup waits", field("backup", definition_.name()), field("error", error));
    bucket.retry.fail(work_.clock.now(), error);
    // The survey opens the repository again, with the remote's current credentials.
    survey_at_ = std::min(survey_at_, work_.clock.now() + kLookInterval / 2);
    enqueue(id);
    co_return;
  }
  bucket.retry = Retry();
  const bool had_unreadable = !bucket.cursor.unreadable().empty();
  bucket.cursor = std::move(passed->cursor);
  bucket.scanning = bucket.cursor.scanning();
  const bool has_unreadable = !bucket.cursor.unreadable().empty();
  if ((order.thorough && passed->caught_up) || (has_unreadable && !had_unreadable)) {
    bucket.idle_until = work_.clock.now() + (has_unreadable ? kUnreadablePass : kIdlePass);
  }
  if (!passed->caught_up || (order.info.deleted_us() != 0 && bucket.info.deleted_us() == 0)) {
    enqueue(id);
  } else if (order.info.deleted_us() != 0) {
    std::erase(queue_, id);
    buckets_.erase(id);
  } else if (bucket.is_sound()) {
    bucket.reached = mark;
  }
}

// --- The status ---

Status Worker::current_status() const {
  Status out = status_;
  Mark least = mark_;
  const Retry* worst = &survey_retry_;
  Retry damage;
  if (surveyed_) {
    out.set_buckets(buckets_.size());
    out.clear_buckets_scanning();
    out.clear_unreadable();
    out.clear_unreadable_count();
  }
  for (const auto& [id, bucket] : buckets_) {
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
  if (!damage.error.empty() && survey_retry_.error.empty()) worst = &damage;
  out.set_protected_until_us(least.time);
  out.set_flushes_done(least.flushes);
  out.set_error(worst->error);
  if (worst->failures >= kFailuresToFailFlush) out.set_flushes_failed(definition_.flushes_wanted());
  if (out.error().empty()) out.clear_failing_since_us();
  if (!out.error().empty() && out.failing_since_us() == 0) out.set_failing_since_us(work_.clock.wall());
  return out;
}

task<void> Worker::keep_reporting() {
  Status reported;
  for (TimePoint progress_at = TimePoint::min(); !stopping(); co_await work_.clock.sleep(kWorkerTick)) {
    if (!changed_) continue;
    Status status = current_status();
    status_.set_failing_since_us(status.failing_since_us());
    status_.set_flushes_failed(status.flushes_failed());
    const bool awaited = status.flushes_done() != reported.flushes_done() || status.error() != reported.error() ||
                         status.flushes_failed() != reported.flushes_failed() || status.epoch() != reported_epoch_ ||
                         status.verify().finished_us() != reported.verify().finished_us() ||
                         status.prune().finished_us() != reported.prune().finished_us();
    if (!awaited && work_.clock.now() < progress_at) continue;
    changed_ = false;
    progress_at = work_.clock.now() + kProgressInterval;
    status.set_reported_us(work_.clock.wall());
    const auto written = co_await work_.backups.write_status(work_.soon(), definition_.name(), status);
    if (written) {
      reported_epoch_ = status.epoch();
      reported = std::move(status);
    } else {
      changed_ = true;
      co_await stopping_->sleep(work_.clock, kLookInterval);
    }
  }
}

}  // namespace gabion::backup
