// The part of RealClock that needs no Asio.
#include "common/clock.h"

namespace gabion {

TimePoint RealClock::now() const { return std::chrono::steady_clock::now(); }

WallMicros RealClock::wall() const {
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<WallMicros>(std::chrono::duration_cast<std::chrono::microseconds>(since_epoch).count());
}

}  // namespace gabion
