// RangeGauge measures the size and the write rate of the groups that this node leads, and proposes where to split one that
// exceeds the policy. It does nothing while the policy is not automatic.
//
// The size comes from a paced scan of the group's objects, repeated when their number has changed by an eighth or half of them
// may have been overwritten. The sizes of the store's files would not do: after a split they include the other half until it has
// been collected and compacted.
// Thread-safe. The metadata outlives it; stop() before the metadata stops.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "common/async.h"
#include "common/stop_flag.h"
#include "metadata/local/local_metadata.h"

namespace gabion::metadata {

// As in GroupReport.
struct RangeMeasure {
  std::uint64_t bytes = 0;
  std::uint64_t writes_per_second = 0;
  std::string size_split, load_split;
};

class RangeGauge {
 public:
  // `readers` may block briefly.
  RangeGauge(LocalMetadata& metadata, Executor readers, Clock& clock)
      : metadata_(metadata), readers_(std::move(readers)), clock_(clock) {}

  void set_policy(const RangePolicy& policy);  // with all its limits
  // `executor` is one thread.
  void start(const Executor& executor) { spawn(executor, gate_, "range gauge", run()); }
  task<void> stop() {
    stopping_.set();
    return gate_.close();
  }
  RangeMeasure measure(GroupId group) const;

 private:
  struct Size {
    std::uint64_t objects = 0;  // that the group had when the scan began
    std::uint64_t bytes = 0;    // 0: not scanned
    std::string middle;
  };
  struct Load {
    double rate = 0;
    std::vector<std::string> samples;  // too few to judge by yet
    std::string middle;
    TimePoint since;         // when `middle` was chosen
    bool confirmed = false;  // later writes have fallen on both sides of it
  };
  struct Watched {
    GroupRange range;
    Size size;
    Load load;
    std::uint64_t unscanned_writes = 0;  // since the last scan began
  };

  task<void> run();
  task<RangeMeasure> look(LocalGroup& group, const RangePolicy& policy, Duration elapsed);
  void follow_load(Load& load, WriteSamples::Taken taken, const RangePolicy& policy, Duration elapsed);
  task<void> scan(LocalGroup& group, GroupRange range, std::uint64_t objects);

  LocalMetadata& metadata_;
  const Executor readers_;
  Clock& clock_;
  Gate gate_;
  StopFlag stopping_;
  // On the executor of start().
  std::map<GroupId, Watched> watched_;
  bool scanning_ = false;

  mutable std::mutex mutex_;
  RangePolicy policy_;
  std::map<GroupId, RangeMeasure> measures_;
};

}  // namespace gabion::metadata
