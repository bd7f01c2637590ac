// Background runs one cycle of work after another: soon when woken, else after an interval. It can be paused, and stop()
// waits for the cycle under way, which looks at stopping() between its steps. Thread-safe.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>

#include "common/async.h"
#include "common/clock.h"
#include "common/stop_flag.h"

namespace gabion::gateway::data {

class Background {
 public:
  // Between two cycles at least, however often it is woken: a cycle that wakes itself must not become a busy loop.
  static constexpr Duration kGap = std::chrono::seconds(1);

  Background(Clock& clock, Duration interval, Duration gap = kGap)
      : clock_(clock), interval_(interval), gap_(std::min(gap, interval)) {}

  void start(const Executor& executor, std::function<task<void>()> cycle) {
    spawn(executor, gate_, "background", run(std::move(cycle)));
  }
  void wake() {
    woken_.store(true);
    stop_.wake();
  }
  void pause() { paused_.store(true); }
  void resume() {
    paused_.store(false);
    wake();
  }
  bool paused() const { return paused_.load(); }
  // For the cycle: whether wake() has started it, and not the interval.
  bool was_woken() const { return was_woken_; }
  // The cycle is to end early: because of stop() or pause().
  bool stopping() const { return stop_.is_set() || paused_.load(); }
  task<void> stop() {
    stop_.set();
    co_await gate_.close();
  }

 private:
  task<void> run(std::function<task<void>()> cycle) {
    while (!stop_.is_set()) {
      was_woken_ = woken_.exchange(false);
      if (!paused_.load()) co_await cycle();
      const TimePoint ended = clock_.now();
      while (!stop_.is_set()) {
        const Duration left = ended + (woken_.load() ? gap_ : interval_) - clock_.now();
        if (left <= Duration::zero()) break;
        co_await stop_.sleep(clock_, left);
      }
    }
  }

  Clock& clock_;
  const Duration interval_, gap_;
  bool was_woken_ = false;
  Gate gate_;
  StopFlag stop_;
  std::atomic<bool> woken_{false};
  std::atomic<bool> paused_{false};
};

}  // namespace gabion::gateway::data
