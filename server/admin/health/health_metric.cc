#include "server/admin/health/health_metric.h"

#include <fmt/format.h>

#include "server/admin/health/cluster_health.h"

namespace gabion::serve {
namespace {

constexpr const char* kHealthMetric = "gabion_health_problems";
constexpr const char* kHealthHelp =
    "Problems that `gabion admin health` lists. The leader reports them; any node reports NO_LEADER.";
constexpr Duration kHealthInterval = std::chrono::seconds(15);
constexpr Duration kHealthRestMax = std::chrono::minutes(1);
constexpr Duration kHealthTime = std::chrono::seconds(10);
constexpr int kHealthRestFactor = 20;

std::string health_labels(std::string_view code, Health severity) {
  return fmt::format(R"(code="{}",severity="{}")", label_value(code), severity == Health::error ? "error" : "warn");
}

}  // namespace

HealthMetric::HealthMetric(ClusterControl& control, Clock& clock, MetricsRegistry& registry)
    : Periodic(clock, {"health", "", kHealthInterval, on_leader([&control] { return control.leader() == control.self(); })}),
      control_(control),
      clock_(clock),
      registry_(registry) {}

void HealthMetric::start(const Executor& executor) {
  registry_.add(kHealthMetric, kHealthHelp, health_labels("NO_LEADER", Health::error),
                [this] { return control_.leader() == NodeId{} ? 1.0 : 0.0; });
  rest(kHealthInterval);  // the drives have not been reported yet
  Periodic::start(executor);
}

task<Result<void>> HealthMetric::step(Context) {
  const TimePoint began = clock_.now();
  const auto view = co_await control_.view({.deadline = began + kHealthTime});
  publish(view ? problems(*view) : std::vector<Problem>{{Health::error, "STATUS_INCOMPLETE", "", ""}});
  rest(std::min(kHealthRestMax, (clock_.now() - began) * kHealthRestFactor));
  co_return view ? Result<void>() : view.error();
}

void HealthMetric::publish(const std::vector<Problem>& found) {
  std::map<std::string, std::int64_t> counts;
  for (const Problem& problem : found) ++counts[health_labels(problem.code.name(), problem.severity)];
  for (const auto& [labels, count] : counts) {
    const auto [series, is_new] = series_.try_emplace(labels);
    if (is_new) registry_.add(kHealthMetric, kHealthHelp, labels, series->second);
  }
  for (auto& [labels, gauge] : series_) gauge.set(counts[labels]);
}

}  // namespace gabion::serve
