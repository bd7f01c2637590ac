// TimeJudge decides which time is believed, for everything that is deleted or unlocked for its age. It keeps a reference time
// that advances with the monotonic clock. A wall clock that is more than a day ahead of the reference is not believed. The
// reference follows the wall clock only by as much as has lasted for a day, so small steps do not add up. It follows a clock
// that went back only as far as clocks drift. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <mutex>

#include "common/clock.h"
#include "common/result.h"

namespace gabion {

class TimeJudge {
 public:
  static constexpr std::int64_t kDay = 86'400'000'000;  // microseconds, as all spans here

  struct Reading {
    WallMicros wall = 0;
    TimePoint now;
  };
  // What must survive a restart.
  struct Memory {
    WallMicros believed = 0;
    WallMicros wall = 0;
    std::int64_t jump_lasted = 0;
  };

  // Until this or restore() is called, the wall clock is believed. From here until restore(), no time has passed.
  void doubt() { reference_ = kDoubted; }
  void restore(const Memory& memory, Reading reading);
  // Call it every few seconds.
  void observe(Reading reading);

  WallMicros believed(Reading reading) const;
  // How far the wall clock is ahead of the reference, or behind it; 0 if that is at most a day.
  std::int64_t jump(Reading reading) const;
  WallMicros behind(Reading reading) const;
  Memory memory(Reading reading) const;

 private:
  static constexpr std::int64_t kUnjudged = std::numeric_limits<std::int64_t>::min(), kDoubted = kUnjudged + 1;

  std::int64_t offset(Reading reading) const;
  void begin_period(Reading reading);  // with the lock held

  std::atomic<std::int64_t> reference_{kUnjudged};  // the reference time minus the monotonic time
  mutable std::mutex mutex_;                        // guards the rest
  TimePoint since_;
  std::int64_t lasting_offset_ = 0;  // the one nearest to 0 since then
};

// Clock::behind(), or 0 if that is at most a day.
WallMicros jumped_back(const Clock& clock);
// The time to store with something that will expire by its age: the wall clock's, unless that has jumped back.
inline WallMicros time_to_store(const Clock& clock) { return clock.wall() + jumped_back(clock); }
// When a period begins that must not end early. unavailable while the clock has jumped back: the reference lacks the time for
// which the node was off, and may itself be years ahead.
Result<WallMicros> start_of_retention(const Clock& clock);

}  // namespace gabion
