#include "server/admin/traffic/traffic_history.h"

#include <algorithm>
#include <initializer_list>

#include "common/text.h"

namespace gabion::serve {
namespace {

bool is_metric_of(std::string_view name, std::initializer_list<std::string_view> protocols, std::string_view suffix) {
  constexpr std::string_view kMetricPrefix = "gabion_";
  if (!name.starts_with(kMetricPrefix)) return false;
  name.remove_prefix(kMetricPrefix.size());
  if (!name.ends_with(suffix)) return false;
  name.remove_suffix(suffix.size());
  return std::ranges::count(protocols, name) != 0;
}

}  // namespace

std::optional<double> TrafficFigures::latency_quantile(double quantile) const {
  if (values.back() <= 0) return std::nullopt;
  const double rank = values.back() * quantile;
  double count_below = 0, bound_below = 0;
  for (std::size_t i = 0; i < Histogram::kBuckets; ++i) {
    const double count = values[latencies + i], bound = Histogram::bound(i);
    if (count >= rank && count > count_below) {
      return bound_below + (bound - bound_below) * (rank - count_below) / (count - count_below);
    }
    count_below = count;
    bound_below = bound;
  }
  return bound_below;
}

TrafficFigures traffic_totals(std::string_view metrics) {
  TrafficFigures totals;
  std::size_t bucket = 0;  // each histogram is written as all of its buckets, in order
  for (const std::string_view line : gabion::split(metrics, '\n')) {
    const std::size_t open = line.find('{'), close = line.rfind("} ");
    if (open == line.npos || close == line.npos || close < open) continue;
    const std::string_view name = line.substr(0, open), labels = line.substr(open + 1, close - open - 1);
    const auto value = static_cast<double>(parse_u64(line.substr(close + 2)).value_or(0));
    // The latency of the disk API is left out, because it includes the wait of long polls.
    if (is_metric_of(name, {"s3", "swift", "webdav"}, "_request_seconds_bucket")) {
      totals.values[TrafficFigures::latencies + bucket] += value;
      bucket = (bucket + 1) % (Histogram::kBuckets + 1);
    } else if (is_metric_of(name, {"s3", "swift", "webdav", "disk", "link"}, "_requests_total")) {
      totals.values[TrafficFigures::requests] += value;
      if (labels.ends_with(R"(status="4xx")")) totals.values[TrafficFigures::client_errors] += value;
      if (labels.ends_with(R"(status="5xx")")) totals.values[TrafficFigures::server_errors] += value;
    } else if (labels == R"(port="s3")") {
      if (name == "gabion_http_received_bytes_total") totals.values[TrafficFigures::bytes_in] += value;
      if (name == "gabion_http_sent_bytes_total") totals.values[TrafficFigures::bytes_out] += value;
    }
  }
  return totals;
}

void TrafficHistory::record(TimePoint now, WallMicros wall, const TrafficFigures& totals) {
  const std::lock_guard lock(mutex_);
  if (recorded_ && now > *recorded_) {
    Sample& sample = samples_.emplace_back();
    sample.ended = wall;
    sample.seconds = std::chrono::duration<float>(now - *recorded_).count();
    for (std::size_t i = 0; i < TrafficFigures::kCount; ++i) {
      sample.increases[i] = static_cast<float>(std::max(0.0, totals.values[i] - totals_.values[i]));
    }
    if (samples_.size() > static_cast<std::size_t>(kTrafficKept / kTrafficInterval)) samples_.pop_front();
  }
  recorded_ = now;
  totals_ = totals;
}

TrafficRates TrafficHistory::rates(TrafficSteps steps) const {
  TrafficRates rates;
  std::map<std::uint64_t, double> seconds;
  const std::lock_guard lock(mutex_);
  for (const Sample& sample : samples_) {
    if (sample.ended < steps.from) continue;
    const std::uint64_t step = (sample.ended - steps.from) / steps.step_micros;
    if (step >= steps.count) continue;
    seconds[step] += static_cast<double>(sample.seconds);
    auto& sums = rates[step].values;
    for (std::size_t i = 0; i < sums.size(); ++i) sums[i] += static_cast<double>(sample.increases[i]);
  }
  for (auto& [step, figures] : rates) {
    for (double& value : figures.values) value /= seconds[step];
  }
  return rates;
}

}  // namespace gabion::serve
