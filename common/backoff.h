// Backoff gives the pauses between retries. They double up to a limit, and each is shortened by up to a quarter, so that callers
// that failed together do not retry together. The jitter comes from the monotonic clock's reading, so a simulation repeats it.
// A plain value.
#pragma once

#include "common/clock.h"

namespace gabion {

class Backoff {
 public:
  constexpr Backoff(Duration first, Duration longest) : first_(first), longest_(longest) {}

  // The pause after one more failure.
  Duration next(TimePoint now);
  void reset() { last_ = Duration::zero(); }
  bool has_failed() const { return last_ != Duration::zero(); }
  bool is_at_limit() const { return last_ == longest_; }

 private:
  Duration first_, longest_;
  Duration last_{};  // without jitter
};

}  // namespace gabion
