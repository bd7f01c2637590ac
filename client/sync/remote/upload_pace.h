// UploadPace says how many bytes one request should send, which is what a broken connection can cost: about ten seconds' worth,
// and less after a break. Thread-safe.
#pragma once

#include <algorithm>
#include <mutex>
#include <set>
#include <string>

#include "common/bytes.h"
#include "common/clock.h"

namespace gabion::sync::remote {

class UploadPace {
 public:
  std::uint64_t bytes() const {
    const std::lock_guard lock(mutex_);
    return bytes_;
  }

  void note_success(std::uint64_t sent, Duration took) {
    const std::lock_guard lock(mutex_);
    if (sent < bytes_ / 4 && took < kRequestTime) return;  // it has measured the latency
    const auto milliseconds = static_cast<std::uint64_t>(took / std::chrono::milliseconds(1)) + 1;
    const std::uint64_t fitting = sent * kRequestTime.count() / milliseconds;
    bytes_ = std::max(has_broken_ ? std::min(fitting, bytes_ + bytes_ / 4) : fitting, kBytesMin);
  }

  // Returns whether the next request will be smaller.
  bool note_break(std::uint64_t sent) {
    if (sent <= kBytesMin) return false;
    const std::lock_guard lock(mutex_);
    has_broken_ = true;
    bytes_ = std::clamp(sent / 4, kBytesMin, bytes_);
    return true;
  }

  // The server has refused to stage this file, so its parts are sent whole.
  void exempt(const std::string& node) {
    const std::lock_guard lock(mutex_);
    exempt_.insert(node);
  }
  bool is_exempt(const std::string& node) const {
    const std::lock_guard lock(mutex_);
    return exempt_.contains(node);
  }

 private:
  static constexpr std::chrono::milliseconds kRequestTime{10'000};
  static constexpr std::uint64_t kBytesMin = 256 * KiB;

  mutable std::mutex mutex_;
  std::uint64_t bytes_ = 8 * MiB;
  bool has_broken_ = false;
  std::set<std::string> exempt_;
};

}  // namespace gabion::sync::remote
