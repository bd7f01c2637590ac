// Counts WebDAV requests by method. Lock-free and thread-safe; must outlive the registry that it is added to.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "common/metrics.h"

namespace gabion::gateway::webdav {

struct Method;

class WebDavMetrics {
 public:
  WebDavMetrics();
  void register_in(MetricsRegistry& registry) const;
  // `method` is nullptr for one that is not supported.
  void record(const Method* method, int status, Duration latency, std::uint64_t bytes_in, std::uint64_t bytes_out);

 private:
  struct PerMethod {
    std::array<Counter, 4> requests;  // 2xx, 3xx, 4xx, 5xx
    Histogram latency;
  };
  std::vector<PerMethod> methods_;  // in the order of methods(), and one more for other requests
  Counter bytes_in_, bytes_out_;
};

}  // namespace gabion::gateway::webdav
