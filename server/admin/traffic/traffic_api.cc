#include "server/admin/traffic/traffic_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/async.h"
#include "common/text.h"
#include "server/admin/traffic/traffic_documents.h"

namespace gabion::serve {
namespace {

constexpr std::uint64_t kTrafficMicros = 1'000'000;  // of a second
// Two intervals, so that every step has a sample although sampling drifts.
constexpr std::uint64_t kTrafficStepSeconds = 2 * kTrafficInterval.count();
constexpr std::uint64_t kTrafficStepsMax = 120;
constexpr Duration kTrafficAnswerTime = std::chrono::seconds(3);

Result<TrafficSteps> traffic_steps(std::string_view span, WallMicros now) {
  const std::uint64_t seconds = parse_u64(span).value_or(0);
  if (seconds < kTrafficStepSeconds || seconds > static_cast<std::uint64_t>(kTrafficKept.count())) {
    return Error(Errc::invalid,
                 fmt::format("'{}' is not a number of seconds from {} to {}", span, kTrafficStepSeconds, kTrafficKept.count()));
  }
  const auto divided_up = [](std::uint64_t number, std::uint64_t by) { return (number + by - 1) / by; };
  const std::uint64_t step = divided_up(seconds, kTrafficStepsMax * kTrafficStepSeconds) * kTrafficStepSeconds;
  TrafficSteps steps;
  steps.step_micros = step * kTrafficMicros;
  steps.count = divided_up(seconds, step);
  const WallMicros to = now - now % (kTrafficStepSeconds * kTrafficMicros);
  steps.from = to - std::min(to, steps.count * steps.step_micros);
  return steps;
}

doc::TrafficPoint traffic_point(WallMicros time, const TrafficFigures& rates) {
  doc::TrafficPoint point;
  point.time.micros = time;
  point.requests_per_second = rates.values[TrafficFigures::requests];
  point.client_errors_per_second = rates.values[TrafficFigures::client_errors];
  point.server_errors_per_second = rates.values[TrafficFigures::server_errors];
  point.bytes_in_per_second = rates.values[TrafficFigures::bytes_in];
  point.bytes_out_per_second = rates.values[TrafficFigures::bytes_out];
  point.median_seconds = rates.latency_quantile(0.5);
  point.p99_seconds = rates.latency_quantile(0.99);
  return point;
}

doc::Traffic traffic_of(const std::vector<NodeId>& nodes, const std::vector<std::optional<TrafficRates>>& answers,
                        TrafficSteps steps) {
  doc::Traffic out;
  out.from.micros = steps.from;
  out.to.micros = steps.from + steps.count * steps.step_micros;
  out.step_seconds = steps.step_micros / kTrafficMicros;
  TrafficRates sums;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::optional<TrafficRates>& answer = answers[i];
    if (!answer) {
      out.silent_nodes.push_back(gabion::to_string(nodes[i]));
      continue;
    }
    for (const auto& [step, rates] : *answer) {
      std::ranges::transform(sums[step].values, rates.values, sums[step].values.begin(), std::plus());
    }
  }
  out.points.reserve(sums.size());
  for (const auto& [step, rates] : sums) out.points.push_back(traffic_point(steps.from + (step + 1) * steps.step_micros, rates));
  return out;
}

// `only`: the name of a node, or empty for all that are not out.
Result<std::vector<NodeId>> traffic_nodes(const metadata::ClusterState& state, const std::string& only) {
  std::vector<NodeId> nodes;
  for (const metadata::NodeInfo& node : state.nodes()) {
    if (only.empty() ? !node.out() : gabion::to_string(NodeId{node.id()}) == only) nodes.push_back(NodeId{node.id()});
  }
  if (nodes.empty() && !only.empty()) return Error(Errc::not_found, fmt::format("there is no node {}", only));
  return nodes;
}

}  // namespace

std::optional<TrafficRates> read_traffic_rates(std::string_view text, TrafficSteps steps) {
  boost::system::error_code code;
  const auto parsed = boost::json::parse(text, code);
  const auto* const points = !code && parsed.is_object() ? parsed.get_object().if_contains("rates") : nullptr;
  if (points == nullptr || !points->is_object()) return std::nullopt;
  TrafficRates rates;
  for (const auto& point : points->get_object()) {
    const auto step = parse_u64(point.key());
    const auto* const values = point.value().if_array();
    // A later version may append figures.
    if (!step || *step >= steps.count || values == nullptr || values->size() < TrafficFigures::kCount) return std::nullopt;
    for (std::size_t i = 0; i < TrafficFigures::kCount; ++i) {
      const auto value = (*values)[i].to_number<double>(code);
      if (code || value < 0 || value > 1e18) return std::nullopt;
      rates[*step].values[i] = value;
    }
  }
  return rates;
}

task<Result<void>> TrafficApi::sample(const MetricsRegistry& metrics) {
  history_.record(clock_.now(), clock_.wall(), traffic_totals(metrics.render()));
  co_return Result<void>();
}

AdminRoutes TrafficApi::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  return {{operation_of(doc::kGetTraffic), run, {Callers::clients}},
          {operation_of(doc::kGetNodeTraffic), run, {Callers::clients}},
          {{"POST", "self/traffic"}, [this](AdminCall call) { return answer_node(std::move(call.body)); }, {Callers::nodes}}};
}

AdminResult TrafficApi::answer(AdminCall call) {
  CO_TRY(const TrafficSteps steps, traffic_steps(call.names.back(), clock_.wall()));
  CO_TRY(const auto current, co_await metadata_.cluster_state(call.ctx));
  CO_TRY(const auto nodes, traffic_nodes(current.state, call.names.size() > 1 ? call.names.front() : std::string()));
  call.ctx.deadline = std::min(call.ctx.deadline, clock_.now() + kTrafficAnswerTime);
  std::vector<task<std::optional<TrafficRates>>> asked;
  asked.reserve(nodes.size());
  for (const NodeId node : nodes) asked.push_back(rates_of(call.ctx, node, steps));
  const auto answers = co_await gather(std::move(asked));
  co_return doc::write(traffic_of(nodes, answers, steps));
}

task<std::optional<TrafficRates>> TrafficApi::rates_of(Context ctx, NodeId node, TrafficSteps steps) {
  if (node == control_.self()) co_return history_.rates(steps);
  AdminRequest request;
  request.method = "POST";
  request.path = "/admin/v1/self/traffic";
  request.body = fmt::format(R"({{"from":{},"stepMicros":{},"count":{}}})", steps.from, steps.step_micros, steps.count);
  const auto answered = co_await ask_(ctx, node, std::move(request));
  if (!answered || answered->status != 200) co_return std::nullopt;
  co_return read_traffic_rates(answered->body, steps);
}

AdminResult TrafficApi::answer_node(boost::json::object body) const {
  TrafficSteps steps;
  for (const auto& [name, into] :
       {std::pair("from", &steps.from), std::pair("stepMicros", &steps.step_micros), std::pair("count", &steps.count)}) {
    boost::system::error_code code;
    const auto* const value = body.if_contains(name);
    *into = value == nullptr ? 0 : value->to_number<std::uint64_t>(code);
  }
  if (steps.step_micros == 0 || steps.count > kTrafficStepsMax) co_return Error(Errc::invalid, "malformed steps");
  boost::json::object out = document("NodeTraffic");
  auto& points = out["rates"].emplace_object();
  for (const auto& [step, rates] : history_.rates(steps)) {
    points[std::to_string(step)] = boost::json::array(rates.values.begin(), rates.values.end());
  }
  co_return out;
}

}  // namespace gabion::serve
