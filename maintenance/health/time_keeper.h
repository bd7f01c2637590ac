// TimeKeeper keeps the memory of a node's judge of time in a record of group 0, which all nodes share. Thread-safe; what it is
// given outlives it.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "common/periodic.h"
#include "common/steered_clock.h"
#include "maintenance/health/health_records.h"

namespace gabion::gateway::data {

class TimeKeeper {
 public:
  TimeKeeper(metadata::Metadata& metadata, SteeredClock& clock) : records_(metadata.follower()), clock_(clock) {}

  task<Result<void>> load(Context ctx);
  // Call it every few seconds, from one task. The leader also stores the believed time now and then: rarely while
  // nothing else is written, so that drives can spin down.
  task<void> poll(bool leads);
  void note_activity() { active_at_ = clock_.now(); }
  // No node has set a run mark for a few minutes, so nothing was written.
  bool is_idle() const;
  // Any record of group 0 that has changed.
  void follow(const metadata::Record& record);
  // All nodes believe the wall clock from here on.
  task<Result<void>> accept(Context ctx);

  SteeredClock& clock() const { return clock_; }

 private:
  using Stored = metadata::Stored<ClockRecord>;
  task<Result<Stored>> read(Context ctx);
  task<Result<void>> save(Context ctx);
  bool can_postpone_saving(WallMicros believed) const;
  void restore(const ClockRecord& record);
  void follow_accepts(const ClockRecord& record);

  metadata::RecordFollower& records_;
  SteeredClock& clock_;
  std::atomic<bool> loaded_{false};
  std::optional<ClockRecord> at_start_;  // from load() until the first poll()
  std::atomic<std::uint64_t> accepts_{0};
  std::atomic<WallMicros> saved_{0};  // the believed time in the record
  std::atomic<TimePoint> active_at_{clock_.now()}, saved_at_{};
};

// Polls a TimeKeeper, and has the believed time stored at the stop.
class TimeWatch final : public Periodic {
 public:
  // `corrected` is called when the believed time has changed at once.
  TimeWatch(TimeKeeper& keeper, std::function<bool()> leads, std::function<void()> corrected)
      : Periodic(keeper.clock(), {"time", "", std::chrono::seconds(2)}),
        keeper_(keeper),
        leads_(std::move(leads)),
        corrected_(std::move(corrected)) {}
  task<void> stop() override;

 private:
  task<Result<void>> step(Context) override;
  bool has_jumped() const { return keeper_.clock().judge().jump(keeper_.clock().reading()) != 0; }

  TimeKeeper& keeper_;
  const std::function<bool()> leads_;
  const std::function<void()> corrected_;
  std::optional<bool> jumped_;  // after the last step
};

}  // namespace gabion::gateway::data
