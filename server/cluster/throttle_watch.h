// ThrottleWatch notices that a CPU quota of less than one processor holds this process back. Late timers do not show that, as
// they fall into step with the quota's periods. One executor.
#pragma once

#include <optional>
#include <utility>

#include "common/clock.h"
#include "server/config/cgroup.h"

namespace gabion::serve {

class ThrottleWatch {
 public:
  explicit ThrottleWatch(ReadTextFile read = read_system_file) : read_(std::move(read)) {}

  // For how long the process is stopped at a time, if that happened in most periods of the last interval. Otherwise zero.
  Duration pause(TimePoint now) {
    if (read_at_ && now - *read_at_ < kInterval) return pause_;
    const CpuThrottling found = read_cgroup_limits(read_).throttling;
    const std::uint64_t before = std::exchange(throttled_periods_, found.throttled_periods);
    const auto began = std::exchange(read_at_, now);
    const bool is_held_back = began && throttled_periods_ > before &&
                              2 * std::chrono::microseconds((throttled_periods_ - before) * found.period_us) >= now - *began;
    pause_ = std::chrono::microseconds(is_held_back ? found.period_us - found.quota_us : 0);
    return pause_;
  }

 private:
  static constexpr Duration kInterval = std::chrono::seconds(10);

  const ReadTextFile read_;
  std::optional<TimePoint> read_at_;
  std::uint64_t throttled_periods_ = 0;
  Duration pause_{};
};

}  // namespace gabion::serve
