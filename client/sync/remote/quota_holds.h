// A multipart upload may learn only on its way that the quota is too small, because other writes took the room. It then gives
// its parts up so that other files still fit.
// QuotaHolds keeps it from starting again so soon that it would take more than a tenth of the bandwidth. Thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "common/clock.h"

namespace gabion::sync::remote {

class QuotaHolds {
 public:
  explicit QuotaHolds(const Clock& clock) : clock_(clock) {}

  // After an attempt that was refused.
  void add(const std::string& node, TimePoint began) {
    constexpr int kPausePerAttempt = 9;
    const std::lock_guard lock(mutex_);
    const TimePoint now = clock_.now();
    std::erase_if(until_, [now](const auto& hold) { return hold.second <= now; });
    until_[node] = now + (now - began) * kPausePerAttempt;
  }

  bool holds(const std::string& node) const {
    const std::lock_guard lock(mutex_);
    const auto found = until_.find(node);
    return found != until_.end() && clock_.now() < found->second;
  }

 private:
  const Clock& clock_;
  mutable std::mutex mutex_;
  std::map<std::string, TimePoint> until_;
};

}  // namespace gabion::sync::remote
