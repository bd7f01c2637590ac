// ScanTurns keeps the searches for old versions that a full disk's writes cause to one at a time, and spaces out those that
// find too little. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>

#include "common/clock.h"

namespace gabion::gateway::objects {

class ScanTurns {
 public:
  enum class Turn { granted, busy, futile };

  // After `granted`, the caller must call end().
  Turn begin(std::uint64_t disk, std::uint64_t missing_bytes, TimePoint now) {
    const std::lock_guard lock(mutex_);
    std::erase_if(scans_, [&](const auto& each) { return !each.second.is_running && each.second.futile_until <= now; });
    Scan& scan = scans_[disk];
    if (scan.is_running) return Turn::busy;
    if (scan.futile_until > now && missing_bytes >= scan.missing_bytes) return Turn::futile;
    scan = {true, missing_bytes, TimePoint::min()};
    return Turn::granted;
  }

  void end(std::uint64_t disk, TimePoint futile_until) {
    const std::lock_guard lock(mutex_);
    scans_[disk].is_running = false;
    scans_[disk].futile_until = futile_until;
  }

 private:
  struct Scan {
    bool is_running = false;
    std::uint64_t missing_bytes = 0;
    TimePoint futile_until = TimePoint::min();
  };

  std::mutex mutex_;
  std::map<std::uint64_t, Scan> scans_;
};

}  // namespace gabion::gateway::objects
