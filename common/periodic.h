// Periodic is the loop of all recurring work. It runs one step after another, on the nodes that its schedule names: soon when
// woken, else after an interval. It logs a failure once, and its metrics tell when a step last succeeded and failed. stop() waits
// for the step in progress, which checks stopping() as it goes. Thread-safe. Call stop() before destruction.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <string>

#include "common/async.h"
#include "common/clock.h"
#include "common/context.h"
#include "common/log.h"
#include "common/metrics.h"
#include "common/stop_flag.h"

namespace gabion {

// The default is every node. See also on_leader(), and under_lease() in gateway/upkeep/claims.h.
struct Where {
  std::function<task<Result<bool>>(Context)> is_here = {};
  std::function<task<void>()> leave = {};  // at the stop, so that another node continues at once
  Duration renewal = Duration::max();      // is_here is asked at least this often between two steps
};

// An empty function stands for a node that is alone.
Where on_leader(std::function<bool()> leads);

struct Schedule {
  std::string name;     // in the log and the metrics
  std::string failure;  // the log line for a failed step. Empty: failures are routine, and are logged at the level debug
  Duration interval;
  Where where = {};
  Duration gap = std::chrono::seconds(1);  // the shortest pause, so that a step that wakes its own loop does not spin
  log::Level level = log::Level::warn;     // of `failure`
};

class Periodic {
 public:
  Periodic(Clock& clock, Schedule schedule) : loop_clock_(clock), schedule_(std::move(schedule)) {}
  virtual ~Periodic() = default;

  virtual void start(const Executor& executor);
  virtual task<void> stop();
  void wake();
  void pause() { is_paused_ = true; }
  void resume();
  bool is_paused() const { return is_paused_; }

  const std::string& name() const { return schedule_.name; }
  void add_status_to(MetricsRegistry& registry) const;

 protected:
  // `ctx` has background priority and no deadline.
  virtual task<Result<void>> step(Context ctx) = 0;
  // Called in place of step() while the work is not this node's.
  virtual void elsewhere() {}

  // What a step returns that has attempted nothing. It counts as neither a success nor a failure.
  static Error skipped() { return {Errc::cancelled, "the step is not due"}; }
  // The step is to end early, because of stop() or pause().
  bool stopping() const { return stop_.is_set() || is_paused_; }
  bool was_woken() const { return was_woken_; }
  // No step runs for so long, unless the loop is woken.
  void rest(Duration duration) { due_ = loop_clock_.now() + duration; }
  task<void> sleep_unless_stopped(Duration duration) { return stop_.sleep(loop_clock_, duration); }
  // A long step asks between its parts, which also renews a lease.
  task<Result<bool>> is_here(Context ctx) const;
  // For work that is done outside a step.
  void note_outcome(const Result<void>& outcome);

 private:
  task<void> run_steps();

  Clock& loop_clock_;
  const Schedule schedule_;
  bool was_woken_ = false;
  TimePoint due_ = TimePoint::min();
  Gate running_;
  StopFlag stop_;
  std::atomic<bool> is_woken_{false}, is_paused_{false};
  std::atomic<WallMicros> succeeded_{0}, failed_{0};
  std::mutex error_mutex_;
  std::string last_error_;  // guarded by error_mutex_. Empty after a success
};

// For a class that has several loops, or another base.
class PeriodicCall final : public Periodic {
 public:
  using Step = std::function<task<Result<void>>(Context)>;
  PeriodicCall(Clock& clock, Schedule schedule, Step step) : Periodic(clock, std::move(schedule)), step_(std::move(step)) {}

  using Periodic::rest;
  using Periodic::skipped;

 private:
  task<Result<void>> step(Context ctx) override { return step_(ctx); }

  const Step step_;
};

}  // namespace gabion
