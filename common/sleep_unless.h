// The pause of a loop that a stopping server waits for. Services stop one after another, so their pauses add up.
#pragma once

#include <algorithm>
#include <functional>

#include "common/clock.h"

namespace gabion {

// Ends early, within 50 ms, once `stopping` is true. The clock outlives the task.
inline task<void> sleep_unless(Clock& clock, Duration duration, std::function<bool()> stopping) {
  constexpr Duration kLook = std::chrono::milliseconds(50);
  for (Duration left = duration; left > Duration::zero() && !stopping(); left -= kLook)
    co_await clock.sleep(std::min(left, kLook));
}

}  // namespace gabion
