// What the parts of a backup's worker share. All of it is a cache: a new worker continues from the repository. For one thread.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "common/backoff.h"
#include "maintenance/backup/latest_commits.h"
#include "maintenance/backup/repository/care.h"
#include "maintenance/backup/work.h"

namespace gabion::backup {

inline constexpr Duration kWorkerTick = std::chrono::milliseconds(100);

// One survey. A bucket has reached it when all changes before it are in the repository.
struct Mark {
  WallMicros time = 0;
  std::uint64_t flushes = 0;
  std::uint64_t survey = 0;  // its number in this worker
  bool ejects = false;       // idle buckets commit too, as the drive will hear of no later time
};

struct Retry {
  unsigned failures = 0;  // since the last success, or since an operator asked for a flush
  Backoff backoff{std::chrono::seconds(1), std::chrono::seconds(60)};
  TimePoint at = TimePoint::min();
  std::string error;  // empty after a single failure, which is usually a change of leader
  void fail(TimePoint now, std::string why);
};

struct FollowedBucket {
  repository::BucketInfo info;
  Mark reached;
  Retry retry;
  bool queued = false;
  bool busy = false;           // with a pass
  bool found_no_room = false;  // in its last one
  bool scanning = false;
  bool suspect = false;  // files seem to be missing, and a verification has to tell
  std::string damage;    // why the repository cannot have it until an operator acts
  bool is_usage() const { return repository::is_usage_history(info.bucket()); }
  bool is_sound() const { return !suspect && damage.empty(); }
  bool lacks_contents() const { return !cursor.unreadable().empty() || cursor.has_held(); }
  bool needs_thorough_pass(const Mark& mark, TimePoint now) const {
    return now >= idle_until || (mark.flushes > reached.flushes && (lacks_contents() || mark.ejects));
  }
  TimePoint idle_until = TimePoint::min();  // when it gets a pass even without changes
  BucketCursor cursor;
};

Outcome failed_outcome(const Error& error);

class WorkerState {
 public:
  WorkerState(const Work& work, Backup backup);

  bool stopping() const { return stop_flag->is_set(); }
  bool is_busy(metadata::BucketId id) const { return buckets.contains(id) && buckets.at(id).busy; }
  bool is_ejecting() const { return definition.ejecting_flush() > status.ejections_done(); }
  // A drive that has come back lacks what went to the other one, and that is no gap.
  bool is_catching_up() const;
  void enqueue(metadata::BucketId id);
  std::string saved_id(metadata::BucketId id) const;  // in the repository
  WallMicros usual_lag() const;
  task<void> write_latest(repository::Repository into);
  repository::Pace pace();
  // Stores the outcome of a verification, a prune or an extension of the locks in `into`, a field of `status`.
  void finish(Outcome& into, Outcome outcome, std::uint64_t number);

  // Waits for the bucket's pass to end. No other begins until release(). cancelled: the backup is stopping.
  task<Result<void>> hold(metadata::BucketId id);
  void release();
  bool is_held(metadata::BucketId id) const { return held_ == id; }
  // Runs a step that deletes files between two passes of the bucket, whose uncommitted files would look unused.
  task<Result<repository::Removed>> exclusively(metadata::BucketId id, task<Result<repository::Removed>> step);

  Definition definition;
  Status status;  // without what the worker derives from the buckets
  bool status_changed = true;
  const std::uint64_t first_epoch;
  std::uint64_t reported_epoch;
  const SharedStopFlag stop_flag = std::make_shared<StopFlag>();

  bool is_reachable = false;  // the last survey has succeeded
  // That survey's. A directory is closed while no bucket waits, so that its drive can be unmounted.
  std::optional<repository::Repository> repository;
  std::string cluster;
  LatestCommits latest;
  std::map<metadata::BucketId, FollowedBucket> buckets;
  std::deque<metadata::BucketId> queue;

  Mark mark;  // of the latest survey
  bool surveyed = false;
  bool knows_saved = false;  // a survey has listed the buckets of this copy of the repository
  TimePoint survey_at = TimePoint::min();
  Retry survey_retry;

 private:
  const Work& work_;
  std::optional<metadata::BucketId> held_;
};

}  // namespace gabion::backup
