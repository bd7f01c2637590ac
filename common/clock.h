// Clock is the only source of time. The real one reads the kernel; the simulation's is virtual. Thread-safe.
// Monotonic time orders waits and measures; wall time is only ever data (Last-Modified, signatures), never order.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

// The sync client for Windows is built without Asio, and only reads the time.
#ifndef _WIN32
#include "common/task.h"
#endif

namespace gabion {

using Duration = std::chrono::nanoseconds;
// Monotonic time since an arbitrary start.
using TimePoint = std::chrono::time_point<std::chrono::steady_clock, Duration>;
// Microseconds since the Unix epoch, UTC.
using WallMicros = std::uint64_t;

class Event;  // async.h

class Clock {
 public:
  virtual ~Clock() = default;
  virtual TimePoint now() const = 0;
  virtual WallMicros wall() const = 0;
  // For every decision to delete, unlock or renew something for its age. It is behind wall() while a jump of the wall clock is
  // not confirmed: see time_judge.h.
  virtual WallMicros believed() const { return wall(); }
  // How many microseconds wall() is behind the time that is known to have come.
  virtual WallMicros behind() const { return 0; }
#ifndef _WIN32
  // Resumes on the caller's executor after `duration`. Returns early only when the task is cancelled.
  virtual task<void> sleep(Duration duration) = 0;
  // As Event::wait(), for `duration` at most. The event may be set once more afterwards. The default polls it between sleeps.
  virtual task<void> wait(std::shared_ptr<Event> event, Duration duration);
#endif
};

class RealClock final : public Clock {
 public:
  TimePoint now() const override;
  WallMicros wall() const override;
#ifndef _WIN32
  task<void> sleep(Duration duration) override;
  task<void> wait(std::shared_ptr<Event> event, Duration duration) override;
#endif
};

}  // namespace gabion
