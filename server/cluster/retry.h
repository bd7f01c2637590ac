// Retries a step of joining a cluster while the cluster is busy or unreachable, as it is when many nodes start at once.
#pragma once

#include <algorithm>
#include <functional>
#include <string>

#include "common/clock.h"
#include "common/log.h"
#include "common/result.h"
#include "common/rng.h"
#include "common/task.h"

namespace gabion::serve {

inline constexpr Duration kJoinRetryTime = std::chrono::minutes(10);

inline bool is_transient(Errc code) {
  return code == Errc::exhausted || code == Errc::conflict || code == Errc::unavailable || code == Errc::deadline ||
         code == Errc::unknown_outcome || code == Errc::not_leader || code == Errc::end_of_stream || code == Errc::cancelled;
}

// `step` must be idempotent. Exponential backoff with jitter; after kJoinRetryTime the last error is returned.
template <class T>
task<Result<T>> retry_transient(Clock& clock, Rng& rng, std::string what, std::function<task<Result<T>>()> step) {
  constexpr Duration kPauseMax = std::chrono::seconds(5);
  const TimePoint give_up = clock.now() + kJoinRetryTime;
  for (Duration pause = std::chrono::milliseconds(250);; pause = std::min(2 * pause, kPauseMax)) {
    Result<T> result = co_await step();
    if (result || !is_transient(result.error().code) || clock.now() >= give_up) co_return result;
    LOG(warn, "serve", "the cluster is busy or unreachable, will retry", field("step", what),
        field("error", result.error().message));
    const auto jitter = static_cast<Duration::rep>(rng.below(static_cast<std::uint64_t>(pause.count())));
    co_await clock.sleep((pause + Duration(jitter)) / 2);
  }
}

}  // namespace gabion::serve
