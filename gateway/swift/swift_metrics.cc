#include "gateway/swift/swift_metrics.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/swift/routes.h"

namespace gabion::gateway::swift {

SwiftMetrics::SwiftMetrics() : operations_(routes().size() + 1) {}

void SwiftMetrics::register_in(MetricsRegistry& registry) const {
  // The text format wants all series of a metric together.
  const auto each = [&](auto add) {
    for (std::size_t i = 0; i < operations_.size(); ++i) {
      add(fmt::format("operation=\"{}\"", i < routes().size() ? routes()[i].name : "other"), operations_[i]);
    }
  };
  each([&](const std::string& label, const PerOperation& operation) {
    for (std::size_t i = 0; i < operation.requests.size(); ++i) {
      registry.add("gabion_swift_requests_total", "Swift requests by operation and class of status.",
                   fmt::format("{},status=\"{}xx\"", label, i + 2), operation.requests[i]);
    }
  });
  each([&](const std::string& label, const PerOperation& operation) {
    registry.add("gabion_swift_request_seconds", "Latency of Swift requests, from the headers to the end of the response.", label,
                 operation.latency);
  });
  each([&](const std::string& label, const PerOperation& operation) {
    registry.add("gabion_swift_received_bytes_total", "Bytes of Swift request bodies.", label, operation.bytes_in);
  });
  each([&](const std::string& label, const PerOperation& operation) {
    registry.add("gabion_swift_sent_bytes_total", "Bytes of Swift response bodies.", label, operation.bytes_out);
  });
}

void SwiftMetrics::record(const Route* route, int status, Duration latency, std::uint64_t bytes_in, std::uint64_t bytes_out) {
  PerOperation& operation = route ? operations_[static_cast<std::size_t>(route - routes().data())] : operations_.back();
  operation.requests[static_cast<std::size_t>(std::clamp(status / 100, 2, 5) - 2)].add();
  operation.latency.observe(latency);
  operation.bytes_in.add(bytes_in);
  operation.bytes_out.add(bytes_out);
}

}  // namespace gabion::gateway::swift
