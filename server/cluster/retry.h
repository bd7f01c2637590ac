// Retries a step of joining a cluster while the cluster is busy or unreachable, as it is when many nodes start at once.
#pragma once

#include <functional>
#include <string>

#include "common/backoff.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/result.h"
#include "common/task.h"

namespace gabion::serve {

inline constexpr Duration kJoinRetryTime = std::chrono::minutes(10);

inline bool is_transient(Errc code) {
  return code == Errc::exhausted || code == Errc::conflict || code == Errc::unavailable || code == Errc::deadline ||
         code == Errc::unknown_outcome || code == Errc::not_leader || code == Errc::end_of_stream || code == Errc::cancelled;
}

// `step` must be idempotent. After kJoinRetryTime the last error is returned.
template <class T>
task<Result<T>> retry_transient(Clock& clock, std::string what, std::function<task<Result<T>>()> step) {
  const TimePoint give_up = clock.now() + kJoinRetryTime;
  for (Backoff backoff(std::chrono::milliseconds(250), std::chrono::seconds(5));;) {
    Result<T> result = co_await step();
    if (result || !is_transient(result.error().code) || clock.now() >= give_up) co_return result;
    LOG(warn, "serve", "the cluster is busy or unreachable, will retry", field("step", what),
        field("error", result.error().message));
    co_await clock.sleep(backoff.next(clock.now()));
  }
}

}  // namespace gabion::serve
