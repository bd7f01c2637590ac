// RateLimit spreads work over time: each piece waits until what was taken before it has been paid for. The rate may change
// meanwhile. Thread-safe.
#pragma once

#include <algorithm>
#include <mutex>
#include <optional>

#include "common/clock.h"

namespace gabion::gateway::data {

class RateLimit {
 public:
  // 0: no limit.
  RateLimit(Clock& clock, std::uint64_t bytes_per_second) : clock_(clock), bytes_per_second_(bytes_per_second) {}

  void set(std::uint64_t bytes_per_second) {
    const std::lock_guard lock(mutex_);
    if (bytes_per_second == bytes_per_second_) return;
    bytes_per_second_ = bytes_per_second;
    paid_ = TimePoint::min();
  }

  task<void> take(std::uint64_t bytes) {
    for (auto left = pay(bytes); left; left = pay(bytes)) co_await clock_.sleep(std::min(*left, kLook));
  }

 private:
  static constexpr Duration kLook = std::chrono::seconds(1);  // whether the rate is still the same

  // How long others have to be paid for; nullopt: this piece is on the bill.
  std::optional<Duration> pay(std::uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    if (bytes_per_second_ == 0) return std::nullopt;
    const TimePoint now = clock_.now();
    if (paid_ > now) return paid_ - now;
    const double seconds = static_cast<double>(bytes) / static_cast<double>(bytes_per_second_);
    paid_ = now + std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
    return std::nullopt;
  }

  Clock& clock_;
  std::mutex mutex_;
  std::uint64_t bytes_per_second_;
  TimePoint paid_ = TimePoint::min();
};

}  // namespace gabion::gateway::data
