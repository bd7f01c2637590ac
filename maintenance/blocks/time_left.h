// TimeLeft estimates how long a job still takes on this node, from its recent progress by the monotonic clock. Blocks and bytes
// both cost time, so the estimate holds when small objects are followed by large ones. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "common/clock.h"

namespace gabion::gateway::data {

struct WorkAmount {
  std::uint64_t blocks = 0, bytes = 0;

  friend bool operator==(const WorkAmount&, const WorkAmount&) = default;
};

class TimeLeft {
 public:
  // Call it regularly while the job runs. `rate_limit` is in bytes a second, or 0. nullopt: it is too early to tell.
  std::optional<std::uint64_t> seconds(TimePoint now, WorkAmount done, WorkAmount total, std::uint64_t rate_limit);

 private:
  struct Sample {
    TimePoint time;
    WorkAmount done;
  };

  std::uint64_t rate_limit_ = 0;
  WorkAmount last_done_;
  std::optional<TimePoint> began_;  // when progress was first seen
  Sample older_, newer_;            // the rate is measured since the older one
};

}  // namespace gabion::gateway::data
