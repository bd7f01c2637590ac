// Readings tells subjects with a quota what they have stored. It keeps a copy of the usage that the metadata groups count, and
// reads nothing while there is no quota. About once a second a sweep refreshes the copies of the groups that have changed. A
// reading then refreshes the groups of the subjects that have written here or that a request asks about, and tells the sums.
// While a reading fails, or a split is trimmed out of a subject's bucket, the last numbers hold, and what is let in meanwhile
// comes on top (Stored).
// Thread-safe, but for start() and stop(). Everything in the options outlives it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "common/async.h"
#include "common/stop_flag.h"
#include "gateway/limits/group_usage.h"
#include "gateway/limits/subject.h"
#include "gateway/limits/tallies.h"
#include "metadata/metadata.h"

namespace gabion::gateway::limits {

class Readings {
 public:
  struct Options {
    Options() = default;
    metadata::Metadata* metadata = nullptr;
    Clock* clock = nullptr;
    Executor executor;  // one thread, or a strand
    std::function<std::shared_ptr<const Subjects>()> subjects;
    Duration interval = std::chrono::seconds(1);          // at least; long readings are made more seldom
    Duration gap = std::chrono::milliseconds(100);        // between two, however many ask
    Duration patience = std::chrono::seconds(5);          // of one, and of one group in a sweep
  };
  explicit Readings(Options options) : options_(std::move(options)) {}

  void start();
  task<void> stop();
  // Call it when a write to the bucket is over, before Stored::end(): the next reading includes it.
  void note_written(metadata::BucketId bucket);
  // Makes a reading that begins after the call and is exact for the subjects and the bucket (0: none). Callers at the same time
  // share it. An error: one of their groups does not answer.
  task<Result<void>> read(std::vector<SubjectPtr> subjects, metadata::BucketId bucket);

 private:
  task<void> follow();
  task<Result<void>> sweep();
  task<Result<void>> read_here(std::vector<SubjectPtr> subjects, metadata::BucketId bucket);
  // The copies are changed by one task at a time, in the order of arrival.
  task<void> enter();
  void leave();
  task<Result<void>> make_one();
  task<Result<void>> refresh_for(Context ctx, std::set<SubjectPtr> subjects, std::set<metadata::BucketId> buckets);
  task<Result<void>> refresh_directory(Context ctx);
  task<Result<void>> refresh_group(Context ctx, metadata::GroupId group);
  task<Result<void>> add_new_groups(Context ctx);
  task<Result<void>> drop_merged_groups(Context ctx, std::vector<metadata::GroupId> existing);
  Context soon() const;

  const Options options_;
  Gate gate_;
  StopFlag stopping_;
  std::mutex mutex_;
  std::set<metadata::BucketId> written_;  // since the last reading began; guarded by mutex_

  // On the executor.
  Tallies tallies_;
  std::map<metadata::GroupId, GroupUsage> groups_;
  std::set<metadata::GroupId> read_once_;  // of groups_
  bool may_have_split_ = true;             // a group may be missing from groups_
  metadata::ChangePosition directory_;
  std::set<SubjectPtr> wanted_;  // by callers that wait for the next reading
  std::uint64_t begun_ = 0, ended_ = 0;
  TimePoint began_at_ = TimePoint::min();
  Result<void> outcome_;
  bool entered_ = false;
  std::deque<std::shared_ptr<Event>> waiting_;
};

}  // namespace gabion::gateway::limits
