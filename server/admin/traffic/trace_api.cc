#include "server/admin/traffic/trace_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "common/async.h"
#include "common/encoding.h"
#include "common/typed.h"
#include "server/admin/buckets/inspection_documents.h"
#include "server/admin/disks/disks_json.h"
#include "server/admin/json_texts.h"

namespace gabion::serve {
namespace {

constexpr Duration kTraceAnswerTime = std::chrono::seconds(2);
constexpr std::uint64_t kTraceMicrosMax = 86'400'000'000;

Result<gateway::objects::TraceFilter> read_trace_filter(const boost::json::object& body) {
  TRY_OK(check_member_names(body, doc::member_names<doc::TraceRequest>()));
  TRY(const std::string listener, text_in(body, "listener"));
  if (listener.empty()) return Error(Errc::invalid, "\"listener\" is missing");
  gateway::objects::TraceFilter filter;
  for (const auto& [name, into] :
       {std::pair("api", &filter.api), std::pair("operation", &filter.operation), std::pair("tenant", &filter.tenant),
        std::pair("bucket", &filter.bucket), std::pair("prefix", &filter.prefix), std::pair("user", &filter.user),
        std::pair("source", &filter.source)}) {
    TRY(*into, text_in(body, name));
  }
  TRY(filter.status_min, unsigned_in(body, "statusMin", filter.status_min));
  TRY(filter.status_max, unsigned_in(body, "statusMax", filter.status_max));
  TRY(const std::uint64_t micros, unsigned_in(body, "slowerThanMicros", 0));
  filter.slower_than = std::chrono::microseconds(std::min(micros, kTraceMicrosMax));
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

Result<boost::json::object> TraceApi::take_own(const boost::json::object& body) {
  TRY(auto filter, read_trace_filter(body));
  TRY(const auto batch, trace_.take(text_or_none(body, "listener"), std::move(filter)));
  doc::Trace out;
  out.dropped = batch.dropped;
  out.items.reserve(batch.requests.size());
  for (const auto& request : batch.requests) out.items.push_back(traced_json(self_, request));
  return doc::write(out);
}

task<Result<boost::json::object>> TraceApi::ask_one(Context ctx, NodeId node, boost::json::object body) {
  if (node == self_) co_return take_own(body);
  body["node"] = gabion::to_string(node);
  AdminRequest request;
  request.method = "POST";
  request.path = kPath;
  request.body = boost::json::serialize(body);
  CO_TRY(const AdminAnswer answered, co_await ask_(ctx, node, std::move(request)));
  co_return answered_body(answered);
}

AdminRoutes TraceApi::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  return {
      {http_post<doc::Trace, doc::TraceRequest>(
           "trace", "Trace", "The matching requests that have ended since the listener's last call, which is at most 10 s ago."),
       run}};
}

AdminResult TraceApi::answer(AdminCall call) {
  CO_CHECK(read_trace_filter(call.body));
  CO_TRY(const std::string only, text_in(call.body, "node"));
  if (only == gabion::to_string(self_)) co_return take_own(call.body);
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
  for (const NodeId node : nodes) asked.push_back(ask_one(call.ctx, node, call.body));
  auto answers = co_await gather(std::move(asked));
  co_return merge_traces(nodes, std::move(answers));
}

}  // namespace gabion::serve
