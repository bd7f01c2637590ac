#include "common/backoff.h"

#include <algorithm>
#include <cstdint>

namespace gabion {

Duration Backoff::next(TimePoint now) {
  last_ = std::min(has_failed() ? 2 * last_ : first_, longest_);
  // Fibonacci hashing: the top byte of the product depends on all bits of the time.
  const std::uint64_t share = (static_cast<std::uint64_t>(now.time_since_epoch().count()) * 0x9e3779b97f4a7c15U) >> 56U;
  return last_ - last_ / 1024 * static_cast<Duration::rep>(share);
}

}  // namespace gabion
