#include "common/periodic.h"

#include <algorithm>

namespace gabion {
namespace {

task<Result<bool>> as_answer(bool value) { co_return value; }

}  // namespace

Where on_leader(std::function<bool()> leads) {
  if (!leads) return {};
  return {.is_here = [leads = std::move(leads)](Context) { return as_answer(leads()); }};
}

void Periodic::start(const Executor& executor) { spawn(executor, running_, "periodic work", run_steps()); }

task<void> Periodic::stop() {
  stop_.set();
  co_await running_.close();
  if (schedule_.where.leave) co_await schedule_.where.leave();
}

void Periodic::wake() {
  is_woken_ = true;
  stop_.wake();
}

void Periodic::resume() {
  is_paused_ = false;
  wake();
}

void Periodic::add_status_to(MetricsRegistry& registry) const {
  const auto add = [&](const char* metric, const char* help, const std::atomic<WallMicros>& time) {
    registry.add(metric, help, "task=\"" + label_value(name()) + "\"", [&time] { return static_cast<double>(time) / 1e6; });
  };
  add("gabion_task_last_success_timestamp_seconds", "When a periodic task last succeeded on this node, or 0.", succeeded_);
  add("gabion_task_last_error_timestamp_seconds", "When a periodic task last failed on this node, or 0.", failed_);
}

task<Result<bool>> Periodic::is_here(Context ctx) const {
  return schedule_.where.is_here ? schedule_.where.is_here(ctx) : as_answer(true);
}

void Periodic::note_outcome(const Result<void>& outcome) {
  if (!outcome && outcome.error().code == Errc::cancelled) return;
  (outcome ? succeeded_ : failed_) = loop_clock_.wall();
  const std::string error = outcome ? std::string() : outcome.error().message;
  const std::lock_guard lock(error_mutex_);
  if (std::exchange(last_error_, error) == error || outcome) return;
  const bool is_routine = schedule_.failure.empty();
  const log::Level level = is_routine ? log::Level::debug : schedule_.level;
  if (!log::enabled(level)) return;
  log::write(level, name(), is_routine ? "periodic work has failed, will retry" : schedule_.failure,
             {log::field("error", error)});
}

task<void> Periodic::run_steps() {
  const Context ctx{.priority = Priority::background};
  const Duration tick = std::min(schedule_.interval, schedule_.where.renewal), gap = std::min(schedule_.gap, tick);
  while (!stop_) {
    was_woken_ = is_woken_.exchange(false);
    if (!is_paused_) {
      const Result<bool> here = co_await is_here(ctx);
      if (!here && !stopping()) note_outcome(here.error());
      if (here && !*here) {
        succeeded_ = failed_ = 0;  // an old error must not look current
        elsewhere();
      }
      if (here && *here && (was_woken_ || loop_clock_.now() >= due_)) {
        const Result<void> outcome = co_await step(ctx);
        if (outcome || !stopping()) note_outcome(outcome);
        due_ = std::max(due_, loop_clock_.now() + schedule_.interval);
      }
    }
    for (const TimePoint ended = loop_clock_.now(); !stop_;) {
      const Duration left = ended + (is_woken_ ? gap : tick) - loop_clock_.now();
      if (left <= Duration::zero()) break;
      co_await stop_.sleep(loop_clock_, left);
    }
  }
}

}  // namespace gabion
