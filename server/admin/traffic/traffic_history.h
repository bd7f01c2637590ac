// The requests, latency and throughput of this node during the last day, in memory. The figures are differences of the node's
// Prometheus metrics, so they agree with what a Prometheus server would show. Thread-safe.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>

#include "common/clock.h"
#include "common/metrics.h"

namespace gabion::serve {

inline constexpr auto kTrafficInterval = std::chrono::seconds(5);
inline constexpr auto kTrafficKept = std::chrono::seconds(24 * 3600);

// Totals or rates, which add up over time and over nodes.
struct TrafficFigures {
  // The cumulative buckets of the latency histogram start at `latencies`.
  enum Index : std::size_t { requests, client_errors, server_errors, bytes_in, bytes_out, latencies };
  static constexpr std::size_t kCount = latencies + Histogram::kBuckets + 1;

  std::array<double, kCount> values{};

  // In seconds, interpolated within its bucket. Absent without requests.
  std::optional<double> latency_quantile(double quantile) const;
};

// From the output of MetricsRegistry::render().
TrafficFigures traffic_totals(std::string_view metrics);

// `count` steps of equal length.
struct TrafficSteps {
  WallMicros from = 0;
  std::uint64_t step_micros = 1, count = 0;
};

// By the number of the step.
using TrafficRates = std::map<std::uint64_t, TrafficFigures>;

class TrafficHistory {
 public:
  // Call about every kTrafficInterval.
  void record(TimePoint now, WallMicros wall, const TrafficFigures& totals);
  // Per second. Steps without a sample are missing.
  TrafficRates rates(TrafficSteps steps) const;

 private:
  struct Sample {
    WallMicros ended = 0;
    float seconds = 0;
    std::array<float, TrafficFigures::kCount> increases{};
  };

  mutable std::mutex mutex_;
  std::optional<TimePoint> recorded_;
  TrafficFigures totals_;
  std::deque<Sample> samples_;
};

}  // namespace gabion::serve
