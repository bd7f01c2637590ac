// Readings tells subjects with a quota what they have stored: the sums of what all groups of the metadata count, read anew about
// once a second, and at once for who needs to know better. Nothing is read while there is no quota. A reading counts only when
// every group has answered, which none does while it removes what it lost in a split: until then the last numbers hold, and what
// is let in meanwhile comes on top (Stored).
// Thread-safe, but for start() and stop(). Everything in the options outlives it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <unordered_map>
#include <vector>

#include "common/async.h"
#include "gateway/limits/group_usage.h"
#include "gateway/limits/subject.h"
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
    Duration patience = std::chrono::seconds(5);          // of one
  };
  explicit Readings(Options options) : options_(std::move(options)) {}

  void start();
  task<void> stop();
  // Makes a reading that begins after the call, for all who ask at the same time. An error: not every group answers.
  task<Result<void>> read();

 private:
  // Who has limits on what is in a bucket; nullptr: nobody.
  struct Concerned {
    SubjectPtr owner, bucket;
  };
  using Sums = std::unordered_map<const Subject*, Amount>;
  task<void> follow();
  task<Result<void>> read_here();
  task<Result<void>> read_all(Context ctx, const Subjects& subjects, Sums& sums);
  task<Result<void>> read_group(Context ctx, metadata::GroupId group, const Subjects& subjects, Sums& sums);
  task<Result<void>> find_buckets(Context ctx, const Subjects& subjects, Sums& sums);
  task<Result<void>> make_one();

  const Options options_;
  Gate gate_;
  std::atomic<bool> stopping_{false};

  // On the executor.
  std::unordered_map<metadata::BucketId, Concerned> buckets_;  // as of the newest reading
  std::map<metadata::GroupId, GroupUsage> groups_;
  std::uint64_t begun_ = 0, ended_ = 0;
  TimePoint began_at_ = TimePoint::min();
  Duration took_{};
  bool reading_ = false;
  Result<void> outcome_;
  std::vector<std::shared_ptr<Event>> waiting_;
};

}  // namespace gabion::gateway::limits
