#include "server/admin/traffic/trace_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "common/async.h"
#include "common/encoding.h"
#include "common/typed.h"
#include "server/admin/disks/disks_json.h"
#include "server/admin/json_texts.h"

namespace gabion::serve {
namespace {

constexpr Duration kTraceAnswerTime = std::chrono::seconds(2);
constexpr std::uint64_t kTraceMicrosMax = 86'400'000'000;

gateway::objects::TraceFilter trace_filter(const doc::TraceRequest& given) {
  gateway::objects::TraceFilter filter;
  filter.api = given.api.value_or("");
  filter.operation = given.operation.value_or("");
  filter.tenant = given.tenant.value_or("");
  filter.bucket = given.bucket.value_or("");
  filter.prefix = given.prefix.value_or("");
  filter.user = given.user.value_or("");
  filter.source = given.source.value_or("");
  filter.status_min = given.status_min.value_or(filter.status_min);
  filter.status_max = given.status_max.value_or(filter.status_max);
  filter.slower_than = std::chrono::microseconds(std::min(given.slower_than_micros.value_or(0), kTraceMicrosMax));
  return filter;
}

// The names in a request that failed need not be UTF-8.
std::optional<std::string> traced_name(const std::string& name) {
  return doc::text_if_set(is_valid_utf8(name) ? name : printable(name));
}

doc::TracedRequest traced_json(NodeId node, const gateway::objects::TracedRequest& request) {
  doc::TracedRequest out;
  out.node = gabion::to_string(node);
  out.start_micros = request.began;
  out.duration_micros = static_cast<std::uint64_t>(request.took / std::chrono::microseconds(1));
  out.api = request.api;
  out.operation = request.operation;
  out.source = request.source;
  out.request_id = request.request_id;
  out.tenant = doc::text_if_set(request.tenant);
  out.principal = doc::text_if_set(request.principal);
  out.bucket = traced_name(request.bucket);
  out.key = traced_name(request.key);
  out.error = doc::text_if_set(request.error);
  out.status = static_cast<std::uint32_t>(request.status);
  out.bytes_in = request.bytes_in;
  out.bytes_out = request.bytes_out;
  return out;
}

std::uint64_t trace_number(const boost::json::value& item, std::string_view name) {
  const auto number = item.is_object() ? unsigned_in(item.get_object(), name, 0) : Result<std::uint64_t>(0);
  return number ? *number : 0;
}

Result<boost::json::object> merge_traces(const std::vector<NodeId>& nodes, std::vector<Result<boost::json::object>> answers) {
  doc::Trace all;
  boost::json::array items;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!answers[i] && answers[i].error().code == Errc::conflict) return answers[i].error();
    const boost::json::value answer = answers[i] ? *std::move(answers[i]) : boost::json::object();
    const auto* listed = answer.get_object().if_contains("items");
    if (listed == nullptr || !listed->is_array()) {
      all.silent_nodes.push_back(gabion::to_string(nodes[i]));
      continue;
    }
    items.insert(items.end(), listed->get_array().begin(), listed->get_array().end());
    all.dropped += trace_number(answer, "dropped");
  }
  std::stable_sort(items.begin(), items.end(),
                   [](const auto& a, const auto& b) { return trace_number(a, "startMicros") < trace_number(b, "startMicros"); });
  boost::json::object out = doc::write(all);
  out["items"] = std::move(items);
  return out;
}

}  // namespace

Result<boost::json::object> TraceApi::take_own(const doc::TraceRequest& given) {
  TRY(const auto batch, trace_.take(given.listener, trace_filter(given)));
  doc::Trace out;
  out.dropped = batch.dropped;
  out.items.reserve(batch.requests.size());
  for (const auto& request : batch.requests) out.items.push_back(traced_json(self_, request));
  return doc::write(out);
}

task<Result<boost::json::object>> TraceApi::ask_one(Context ctx, NodeId node, doc::TraceRequest given) {
  if (node == self_) co_return take_own(given);
  given.node = gabion::to_string(node);
  AdminRequest request;
  request.method = "POST";
  request.path = kPath;
  request.body = boost::json::serialize(doc::to_json(given));
  CO_TRY(const AdminAnswer answered, co_await ask_(ctx, node, std::move(request)));
  co_return answered_body(answered);
}

AdminRoutes TraceApi::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  return {{operation_of(doc::kTrace), run, {.is_strict = true}}};
}

AdminResult TraceApi::answer(AdminCall call) {
  CO_TRY(const auto given, read_request<doc::TraceRequest>(call.body));
  if (given.listener.empty()) co_return Error(Errc::invalid, "\"listener\" is missing");
  const std::string only = given.node.value_or("");
  if (only == gabion::to_string(self_)) co_return take_own(given);
  CO_TRY(const auto current, co_await metadata_.cluster_state(call.ctx));
  std::vector<NodeId> nodes;
  for (const metadata::NodeInfo& node : current.state.nodes()) {
    const NodeId id{node.id()};
    if (only.empty() ? node.gateway() && !node.out() : gabion::to_string(id) == only) nodes.push_back(id);
  }
  if (nodes.empty() && !only.empty()) co_return Error(Errc::not_found, fmt::format("there is no node {}", only));
  call.ctx.deadline = std::min(call.ctx.deadline, clock_.now() + kTraceAnswerTime);
  std::vector<task<Result<boost::json::object>>> asked;
  asked.reserve(nodes.size());
  for (const NodeId node : nodes) asked.push_back(ask_one(call.ctx, node, given));
  auto answers = co_await gather(std::move(asked));
  co_return merge_traces(nodes, std::move(answers));
}

}  // namespace gabion::serve
