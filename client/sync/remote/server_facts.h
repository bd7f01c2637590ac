// ServerFacts is what a session has learned from the headers of responses. Thread-safe.
#pragma once

#include <mutex>
#include <optional>

#include "client/sync/remote/connection.h"
#include "common/text.h"

namespace gabion::sync::remote {

class ServerFacts {
 public:
  struct Known {
    WallMicros time = 0;  // at the last response
    std::optional<bool> is_read_only;
    bool is_account_read_only = false;
  };

  // A long poll states the access as it was when the request `began`.
  void learn(const Response& response, TimePoint began) {
    const std::lock_guard lock(mutex_);
    known_.time = parse_http_date(response.date).value_or(known_.time);
    if (response.access.empty() || began < access_at_) return;
    access_at_ = began;
    known_.is_read_only = response.access == "read";
    known_.is_account_read_only = response.account == "read-only";
  }

  Known get() const {
    const std::lock_guard lock(mutex_);
    return known_;
  }

 private:
  mutable std::mutex mutex_;
  Known known_;
  TimePoint access_at_ = TimePoint::min();
};

}  // namespace gabion::sync::remote
