#include "server/admin/cluster/compact_api.h"

#include "common/async.h"
#include "server/admin/operation.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kCompactNodePath = "/admin/v1/compact/node";

}  // namespace

task<Result<doc::NodeCompaction>> CompactApi::ask_node(Context ctx, NodeId node, std::string method) {
  if (node == needs_.self) co_return co_await needs_.compact(method == "POST");
  AdminRequest request;
  request.method = std::move(method);
  request.path = kCompactNodePath;
  CO_TRY(const AdminAnswer answered, co_await needs_.ask(ctx, node, std::move(request)));
  CO_TRY(const boost::json::object body, answered_body(answered));
  co_return read_request<doc::NodeCompaction>(body);
}

AdminRoutes CompactApi::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  return {{operation_of(doc::kGetCompaction), run},
          {operation_of(doc::kStartCompaction), run},
          {{"GET", "compact/node"}, run},
          {{"POST", "compact/node"}, run}};
}

AdminResult CompactApi::answer(AdminCall call) {
  if (call.sent.path == kCompactNodePath) {
    CO_TRY(doc::NodeCompaction own, co_await ask_node(call.ctx, needs_.self, call.sent.method));
    own.node = to_string(needs_.self);
    co_return doc::write(own);
  }
  CO_TRY(const auto current, co_await needs_.metadata.cluster_state(call.ctx));
  doc::Compaction out;
  std::vector<task<Result<doc::NodeCompaction>>> asked;
  for (const metadata::NodeInfo& node : current.state.nodes()) {
    if (!node.chunkserver() || node.out()) continue;
    out.items.emplace_back().node = to_string(NodeId{node.id()});
    asked.push_back(ask_node(call.ctx, NodeId{node.id()}, call.sent.method));
  }
  const auto states = co_await gather(std::move(asked));
  for (std::size_t i = 0; i < states.size(); ++i) {
    std::string name = std::move(out.items[i].node);
    out.items[i] = states[i] ? *states[i] : doc::NodeCompaction{.error = states[i].error().message};
    out.items[i].node = std::move(name);
  }
  co_return doc::write(out);
}

}  // namespace gabion::serve
