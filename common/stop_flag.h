// StopFlag tells the loops of a service to end, and ends their pauses at once. A pause costs one timer and no polling.
// Thread-safe. It outlives its sleepers.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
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

// For work that hands the flag to tasks or threads that may outlive its owner.
using SharedStopFlag = std::shared_ptr<StopFlag>;

// For interfaces that take a predicate.
inline std::function<bool()> is_set_function(SharedStopFlag flag) {
  return [flag = std::move(flag)] { return flag->is_set(); };
}

}  // namespace gabion
