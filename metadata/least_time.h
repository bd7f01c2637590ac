// LeastTime is the shortest time that an operation has taken in the last one to two seconds of its use. Load only adds to the
// samples, so the least one shows the distance to the other nodes. Thread-safe.
#pragma once

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include "common/clock.h"

namespace gabion::metadata {

class LeastTime {
 public:
  void add(TimePoint began, TimePoint ended) {
    const std::lock_guard lock(mutex_);
    if (ended >= window_end_) {
      previous_ = std::exchange(current_, Duration::max());
      window_end_ = ended + std::chrono::seconds(1);
    }
    current_ = std::min(current_, ended - began);
    least_ = std::min(previous_, current_);
  }
  // Duration::max() before the first sample.
  Duration get() const { return least_; }

 private:
  std::mutex mutex_;
  TimePoint window_end_ = TimePoint::min();
  Duration previous_ = Duration::max(), current_ = Duration::max();
  std::atomic<Duration> least_{Duration::max()};
};

}  // namespace gabion::metadata
