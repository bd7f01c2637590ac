// RoundTrip estimates the network's delay to one peer as the least of the latest samples, because queues only add to them.
// Thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <mutex>

#include "common/clock.h"

namespace gabion {

// From this round trip on a peer is distant: TCP's windows limit a transfer before the processor does.
inline constexpr Duration kDistantRoundTrip = std::chrono::milliseconds(5);

class RoundTrip {
 public:
  static constexpr std::size_t kSamples = 6;

  // `sample` excludes the time that the peer took to serve the call.
  void add(Duration sample) {
    const std::lock_guard lock(mutex_);
    if (count_ == 0) samples_.fill(sample);
    samples_[count_++ % kSamples] = sample;
    least_ = std::ranges::min(samples_);
  }
  // Zero before the first sample.
  Duration get() const { return least_; }

 private:
  std::mutex mutex_;
  std::array<Duration, kSamples> samples_{};
  std::size_t count_ = 0;
  std::atomic<Duration> least_{};
};

}  // namespace gabion
