// StopFlag tells the loops of a service to end, and ends their pauses at once. A pause costs one timer and no polling.
// Thread-safe. It outlives its sleepers.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "common/clock.h"
#include "common/task.h"

namespace gabion {

class StopFlag {
 public:
  void set();
  bool is_set() const { return set_.load(); }
  explicit operator bool() const { return is_set(); }
  // For a service with one loop: ends its pause, or its next one, without stopping it.
  void wake();
  // The clock outlives the task.
  task<void> sleep(Clock& clock, Duration duration);

 private:
  std::atomic<bool> set_{false};
  std::mutex mutex_;  // guards the rest
  bool woken_ = false;
  std::vector<std::shared_ptr<Event>> sleepers_;
};

}  // namespace gabion
