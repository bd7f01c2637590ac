// Trace keeps the requests that listeners ask for, until they fetch them. Without a listener a request costs one atomic load.
// Thread-safe; the clock outlives it.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/result.h"
#include "gateway/audit/trail.h"

namespace gabion::gateway::objects {

// Empty texts match all requests.
struct TraceFilter {
  TraceFilter() = default;
  std::string api, operation;
  std::string tenant;  // of the caller or of the bucket
  std::string bucket, prefix;
  std::string user;    // a name or an access key
  std::string source;  // an address without the port
  std::uint64_t status_min = 0, status_max = 999;
  Duration slower_than{};
};

struct TracedRequest {
  TracedRequest() = default;
  WallMicros began = 0;
  Duration took{};
  std::string api, operation, tenant, principal, bucket, key, source, request_id, error;
  int status = 0;
  std::uint64_t bytes_in = 0, bytes_out = 0;
};

struct TraceBatch {
  TraceBatch() = default;
  std::vector<TracedRequest> requests;  // in the order in which they ended
  std::uint64_t dropped = 0;            // because the batch was full
};

class Trace {
 public:
  static constexpr std::size_t kListenersMax = 32;
  static constexpr std::size_t kRequestsMax = 2000;  // of a batch
  static constexpr Duration kLease = std::chrono::seconds(10);

  explicit Trace(Clock& clock) : clock_(clock) {}

  bool has_listeners() const { return has_listeners_.load(std::memory_order_relaxed); }
  void add(const audit::Event& event, WallMicros began, Duration took);
  // What has matched since the listener's last call. A listener begins with its first call, and ends kLease after its last.
  Result<TraceBatch> take(const std::string& listener, TraceFilter filter);

 private:
  struct Subscription {
    TraceFilter filter;
    TimePoint until;
    TraceBatch batch;
    std::size_t text_bytes = 0;
  };
  void forget_expired();  // with the lock held

  Clock& clock_;
  std::atomic<bool> has_listeners_{false};
  std::mutex mutex_;
  std::map<std::string, Subscription> subscriptions_;  // guarded by mutex_
};

}  // namespace gabion::gateway::objects
