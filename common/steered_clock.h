// SteeredClock is the clock of a node: this machine's, with the wall time that its cluster goes by. So what
// is to expire does so at the same moment everywhere, whatever the machine's own clock says. Monotonic time
// is the machine's. Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <utility>

#include "common/clock.h"
#include "common/time_judge.h"

namespace gabion {

class SteeredClock final : public Clock {
 public:
  explicit SteeredClock(Clock& machine) : machine_(machine) {}

  TimePoint now() const override { return machine_.now(); }
  WallMicros wall() const override { return machine_.wall() - static_cast<WallMicros>(ahead_.load()); }
  WallMicros believed() const override { return judge_.believed(reading()); }
  WallMicros behind() const override { return judge_.behind(reading()); }
  task<void> sleep(Duration duration) override { return machine_.sleep(duration); }
  task<void> wait(std::shared_ptr<Event> event, Duration duration) override { return machine_.wait(std::move(event), duration); }
  // The machine's wall time is so many microseconds ahead of the cluster's.
  void set_ahead(std::int64_t micros) { ahead_.store(micros); }
  TimeJudge& judge() { return judge_; }
  TimeJudge::Reading reading() const { return {wall(), now()}; }

 private:
  Clock& machine_;
  std::atomic<std::int64_t> ahead_{0};
  TimeJudge judge_;
};

}  // namespace gabion
