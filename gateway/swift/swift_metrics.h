// Counts the requests of the Swift API by operation. Lock-free and thread-safe; must outlive the registry that it is added to.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "common/metrics.h"

namespace gabion::gateway::swift {

struct Route;

class SwiftMetrics {
 public:
  SwiftMetrics();
  void register_in(MetricsRegistry& registry) const;
  // `route` is nullptr for a request that selects no operation.
  void record(const Route* route, int status, Duration latency, std::uint64_t bytes_in, std::uint64_t bytes_out);

 private:
  struct PerOperation {
    std::array<Counter, 4> requests;  // 2xx, 3xx, 4xx, 5xx
    Histogram latency;
    Counter bytes_in;
    Counter bytes_out;
  };
  std::vector<PerOperation> operations_;  // in the order of routes(), and one more for other requests
};

}  // namespace gabion::gateway::swift
