// ProgressMeter estimates speeds and the time left from the samples of the last ten seconds. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "client/sync/store.h"
#include "common/clock.h"

namespace gabion::sync::app {

struct Sample {
  TimePoint at;
  QueueSize remaining;
  std::uint64_t sent = 0;  // bytes since the start
  std::uint64_t received = 0;
};

struct Progress {
  QueueSize remaining;
  std::uint64_t done_bytes = 0;  // since nothing remained
  std::uint64_t upload_rate = 0;
  std::uint64_t download_rate = 0;
  std::optional<std::uint64_t> seconds_left;
};

class ProgressMeter {
 public:
  Progress measure(const Sample& sample);

 private:
  struct Point {
    Sample sample;
    QueueSize done;
  };

  // The most bytes that one step has done without traffic. A resumed transfer reports its earlier part so, which is not speed.
  std::uint64_t largest_jump() const;

  Point last_;
  std::deque<Point> window_;
};

}  // namespace gabion::sync::app
