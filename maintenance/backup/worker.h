// A Worker runs one backup on this node. Each interval it surveys the cluster: it stores the configuration if that has changed,
// and queues the buckets that have. A few lanes give each queued bucket a pass (bucket_pass.h). Beside that it verifies, prunes
// and purges (worker_care.cc, worker_verify.cc). What fails is tried again with backoff. Its state in memory is a cache: a new
// worker continues from the repository, and each survey checks that neither side was put back (worker_checks.cc). For one thread.
// Call stop() before destruction.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "common/async.h"
#include "common/backoff.h"
#include "maintenance/backup/bucket_pass.h"
#include "maintenance/backup/repository/care.h"

namespace gabion::backup {

class Worker {
 public:
  Worker(const Work& work, Backup backup);

  void start(const Executor& executor);
  task<void> stop();
  // The latest definition, with what operators have asked for.
  void update(const Definition& definition);
  // It has failed to open the repository several times in a row, and has reported that.
  bool cannot_open() const;

 private:
  // One survey. A bucket has reached it when all changes before it are in the repository.
  struct Mark {
    WallMicros time = 0;
    std::uint64_t flushes = 0;
    std::uint64_t survey = 0;  // its number in this worker
  };
  struct Retry {
    unsigned failures = 0;  // since the last success, or since an operator asked for a flush
    Backoff backoff{std::chrono::seconds(1), std::chrono::seconds(60)};
    TimePoint at = TimePoint::min();
    std::string error;  // empty after a single failure, which is usually a change of leader
    void fail(TimePoint now, std::string why);
  };
  struct Followed {
    repository::BucketInfo info;
    Mark reached;
    Retry retry;
    bool queued = false;
    bool busy = false;  // with a pass
    bool scanning = false;
    bool suspect = false;  // files seem to be missing, and a verification has to tell
    std::string damage;    // why the repository cannot have it until an operator acts
    bool is_sound() const { return !suspect && damage.empty(); }
    TimePoint idle_until = TimePoint::min();  // when it gets a pass even without changes
    BucketCursor cursor;
  };

  static constexpr std::string_view kSecondWriter =
      "another running copy of this cluster, such as a clone, backs up to this repository. Remove the backup from the copy. If "
      "this is the original, stop the copy and restart this node";

  static std::string digest_of(std::string_view snapshot);
  bool stopping() const { return stopping_->is_set(); }

  task<void> keep_surveying();
  task<bool> is_survey_due();
  task<Result<void>> survey();
  task<Result<std::optional<std::vector<metadata::BucketId>>>> changed_buckets();  // nullopt: any may have
  task<Result<void>> save_configuration(repository::Repository repository);
  task<Result<void>> follow_saved(repository::Repository repository, const std::vector<metadata::Bucket>& existing);
  void follow(const std::vector<metadata::Bucket>& existing);
  bool needs_thorough_pass(const Followed& bucket, const Mark& mark) const;
  void enqueue(metadata::BucketId id);

  // Queues the buckets of which the repository lacks the latest commit, and returns their names.
  task<Result<std::vector<std::string>>> compare_buckets(repository::Repository repository, bool all);
  task<Result<void>> find_missing_files(repository::Repository repository);
  task<Result<void>> check_epochs(const std::vector<repository::SavedBucket>& saved);
  task<Result<void>> keep_claim(repository::Repository repository);
  task<Result<void>> adopt_passphrases(repository::Repository repository);
  void note_commit(std::string id, std::string commit);  // empty: the part is no longer written
  void forget_commits();
  task<void> write_latest(repository::Repository repository);
  task<void> begin_epoch();
  void doubt_repository();

  task<void> keep_passing();
  task<void> pass(metadata::BucketId id);

  task<void> keep_reporting();
  Status current_status() const;

  task<void> keep_caring();
  void finish(Outcome& into, Outcome outcome, std::uint64_t number);
  task<void> keep_locked();
  task<void> compare_locks();
  task<Result<std::uint64_t>> extend_locks(WallMicros until);
  task<Outcome> prune();
  task<Result<void>> purge_wanted();
  task<Result<repository::Removed>> purge(std::string order);
  task<Result<repository::Repository>> open_for_care();
  task<Result<void>> wait_until_saved(const gateway::data::Destruction& what);
  // The lanes leave the bucket alone until `cared_for_` is reset. cancelled: the backup is stopping.
  task<Result<void>> hold(metadata::BucketId id);
  // Between two passes of the bucket.
  task<Result<repository::Removed>> exclusively(metadata::BucketId id, task<Result<repository::Removed>> step);
  repository::Pace pace();

  struct Check;
  task<void> verify_if_due();
  task<Result<void>> verify(Check& check);
  task<Result<void>> wait_for_survey();
  task<Result<void>> finish_repairs(repository::Repository repository);
  task<Result<void>> compare_counts(repository::Repository repository, Check& check);
  task<Result<void>> compare_configuration(repository::Repository repository, Check& check);
  task<Result<void>> begin_repairs(repository::Repository repository, Check& check);

  const Work& work_;
  Definition definition_;
  Status status_;  // without what current_status() derives from the buckets
  const Snapshots snapshots_;
  const SharedStopFlag stopping_ = std::make_shared<StopFlag>();
  Gate gate_;

  std::optional<repository::Repository> repository_;  // empty while surveys fail
  std::string cluster_;
  std::string saved_configuration_;  // its digest
  std::string configuration_commit_;
  metadata::BucketId last_committed_ = 0;
  TimePoint compare_all_at_ = TimePoint::min();
  std::uint64_t reported_epoch_ = 0, first_epoch_ = 0;
  Claim claim_;                               // its epoch is 0 until it has been written
  std::optional<TimePoint> displaced_since_;  // by another writer's claim
  bool has_yielded_ = false;                  // to that writer, for as long as this worker runs
  bool wants_new_claim_ = false;
  std::deque<std::pair<std::string, std::string>> latest_;  // ids and commits for the file `latest`, the newest last
  bool latest_has_changed_ = false, is_writing_latest_ = false;
  TimePoint latest_due_ = TimePoint::min();
  TimePoint contested_until_ = TimePoint::min();
  std::map<metadata::GroupId, metadata::ChangePosition> positions_;
  metadata::ChangePosition directory_position_;
  Mark mark_;  // of the latest survey
  bool surveyed_ = false;
  bool knows_saved_ = false;  // follow_saved() has seen this copy of the repository
  TimePoint survey_at_ = TimePoint::min(), look_at_ = TimePoint::min();
  Retry survey_retry_;
  unsigned failed_opens_ = 0;
  std::map<metadata::BucketId, Followed> buckets_;
  std::deque<metadata::BucketId> queue_;
  bool changed_ = true;  // the status may have
  std::uint64_t purges_seen_ = 0;
  std::uint64_t surveys_begun_ = 0;
  bool configuration_is_damaged_ = false;  // the next survey stores a snapshot in any case
  bool doubts_locks_ = false;              // each thorough survey sets it
  TimePoint reverify_at_ = TimePoint::min(), schedule_at_ = TimePoint::min(), relock_at_ = TimePoint::min();
  std::optional<metadata::BucketId> cared_for_;  // it is being pruned or purged
};

}  // namespace gabion::backup
