// Background runs one cycle of work after another: soon when woken, else after an interval. It can be paused, and stop()
// waits for the cycle under way, which looks at stopping() between its steps. Thread-safe.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>

#include "common/async.h"
#include "common/clock.h"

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
    event_->set();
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
  bool stopping() const { return stopping_.load() || paused_.load(); }
  task<void> stop() {
    stopping_.store(true);
    event_->set();
    co_await gate_.close();
  }

 private:
  task<void> run(std::function<task<void>()> cycle) {
    while (!stopping_.load()) {
      was_woken_ = woken_.exchange(false);
      if (!paused_.load()) co_await cycle();
      const TimePoint ended = clock_.now();
      while (!stopping_.load()) {
        const Duration left = ended + (woken_.load() ? gap_ : interval_) - clock_.now();
        if (left <= Duration::zero()) break;
        co_await clock_.wait(event_, left);
      }
    }
  }

  Clock& clock_;
  const Duration interval_, gap_;
  bool was_woken_ = false;
  Gate gate_;
  const std::shared_ptr<Event> event_ = std::make_shared<Event>();
  std::atomic<bool> woken_{false};
  std::atomic<bool> paused_{false};
  std::atomic<bool> stopping_{false};
};

}  // namespace gabion::gateway::data
