// A Worker runs one backup on this node. Each interval it surveys the cluster: it stores the configuration if that has changed,
// and queues the buckets that have. A few lanes give each queued bucket a pass (bucket_pass.h). Beside that it verifies, prunes
// and purges (worker_care.cc). What fails is tried again with backoff. Its state in memory is a cache: a new worker continues
// from the repository. For one thread. Call stop() before destruction.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "common/async.h"
#include "maintenance/backup/bucket_pass.h"
#include "maintenance/backup/repository/care.h"

namespace gabion::backup {

class Worker {
 public:
  Worker(const Work& work, Backup backup);

  void start(const Executor& executor);
  task<void> stop();
  // The latest definition, with what operators have asked for.
  void hear(const Definition& definition);
  // It has failed to open the repository several times in a row, and has reported that.
  bool cannot_open() const;

 private:
  // One survey. A bucket has reached it when all changes before it are in the repository.
  struct Mark {
    WallMicros time = 0;
    std::uint64_t flushes = 0;
  };
  struct Retry {
    unsigned failures = 0;  // since the last success, or since an operator asked for a flush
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
    TimePoint idle_until = TimePoint::min();  // when it gets a pass even without changes
    BucketCursor cursor;
  };

  bool stopping() const { return *stopping_; }
  Stopping stopping_function() const;

  task<void> keep_surveying();
  task<bool> is_survey_due();
  task<Result<void>> survey();
  task<Result<std::optional<std::vector<metadata::BucketId>>>> changed_buckets();  // nullopt: any may have
  task<Result<void>> save_configuration(repository::Repository repository);
  task<Result<void>> follow_deleted(repository::Repository repository, const std::vector<metadata::Bucket>& existing);
  void follow(const std::vector<metadata::Bucket>& existing);
  bool needs_thorough_pass(const Followed& bucket, const Mark& mark) const;
  void enqueue(metadata::BucketId id);

  task<void> keep_passing();
  task<void> pass(metadata::BucketId id);

  task<void> keep_reporting();
  Status current_status() const;

  task<void> keep_caring();
  task<Outcome> verify();
  task<Outcome> prune();
  task<Result<void>> purge_wanted();
  task<Result<repository::Removed>> purge(std::string order);
  task<Result<repository::Repository>> open_for_care();
  task<Result<void>> wait_until_saved(const gateway::data::Destruction& what);
  // Between two passes of the bucket.
  task<Result<repository::Removed>> exclusively(metadata::BucketId id, task<Result<repository::Removed>> step);
  repository::Pace pace();

  const Work& work_;
  Definition definition_;
  Status status_;  // without what current_status() derives from the buckets
  const Snapshots snapshots_;
  const std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>(false);
  Gate gate_;

  std::optional<repository::Repository> repository_;  // empty while surveys fail
  std::string cluster_;
  std::string saved_configuration_;  // its digest
  std::map<metadata::GroupId, metadata::ChangePosition> positions_;
  metadata::ChangePosition directory_position_;
  Mark mark_;  // of the latest survey
  bool surveyed_ = false;
  TimePoint survey_at_ = TimePoint::min(), look_at_ = TimePoint::min();
  Retry survey_retry_;
  unsigned failed_opens_ = 0;
  std::map<metadata::BucketId, Followed> buckets_;
  std::deque<metadata::BucketId> queue_;
  bool changed_ = true;  // the status may have
  std::uint64_t purges_seen_ = 0;
  std::optional<metadata::BucketId> cared_for_;  // it is being pruned or purged
};

}  // namespace gabion::backup
