#include "server/admin/cluster/compact_api.h"

#include "common/async.h"
#include "server/admin/operation.h"

namespace gabion::serve {
namespace doc {

struct NodeCompaction {
  std::string node;
  bool running = false;
  std::uint64_t reclaimable_bytes = 0;
  std::optional<std::string> error;              // why the node could not be asked
  std::vector<std::string> skipped_drives = {};  // that are down
};
BOOST_DESCRIBE_STRUCT(NodeCompaction, (), (node, running, reclaimable_bytes, error, skipped_drives))

struct Compaction {
  std::vector<NodeCompaction> items;
};
BOOST_DESCRIBE_STRUCT(Compaction, (), (items))

}  // namespace doc

namespace {

constexpr std::string_view kCompactNodePath = "/admin/v1/compact/node";

}  // namespace

task<Result<CompactApi::NodeState>> CompactApi::ask_node(Context ctx, NodeId node, std::string method) {
  if (node == needs_.self) co_return co_await needs_.compact(method == "POST");
  AdminRequest request;
  request.method = std::move(method);
  request.path = kCompactNodePath;
  CO_TRY(const AdminAnswer answered, co_await needs_.ask(ctx, node, std::move(request)));
  CO_TRY(const boost::json::object body, answered_body(answered));
  NodeState state;
  CO_TRY(state.running, flag_in(body, "running"));
  CO_TRY(state.reclaimable_bytes, unsigned_in(body, "reclaimableBytes", 0));
  if (const auto* const skipped = body.if_contains("skippedDrives"); skipped != nullptr && skipped->is_array()) {
    for (const auto& name : skipped->get_array()) {
      if (name.is_string()) state.skipped_drives.emplace_back(name.get_string());
    }
  }
  co_return state;
}

AdminRoutes CompactApi::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  return {{http_get<doc::Compaction>("compact", "GetCompaction", "Whether each node still compacts, and its garbage."), run},
          {http_post<doc::Compaction>("compact", "StartCompaction", "Rewrite all segments that have garbage."), run},
          {{"GET", "compact/node"}, run},
          {{"POST", "compact/node"}, run}};
}

AdminResult CompactApi::answer(AdminCall call) {
  if (call.sent.path == kCompactNodePath) {
    CO_TRY(const NodeState own, co_await ask_node(call.ctx, needs_.self, call.sent.method));
    co_return doc::write(doc::NodeCompaction{to_string(needs_.self), own.running, own.reclaimable_bytes, {}, own.skipped_drives});
  }
  CO_TRY(const auto current, co_await needs_.metadata.cluster_state(call.ctx));
  doc::Compaction out;
  std::vector<task<Result<NodeState>>> asked;
  for (const metadata::NodeInfo& node : current.state.nodes()) {
    if (!node.chunkserver() || node.out()) continue;
    out.items.emplace_back().node = to_string(NodeId{node.id()});
    asked.push_back(ask_node(call.ctx, NodeId{node.id()}, call.sent.method));
  }
  const auto states = co_await gather(std::move(asked));
  for (std::size_t i = 0; i < states.size(); ++i) {
    if (!states[i]) {
      out.items[i].error = states[i].error().message;
      continue;
    }
    out.items[i].running = states[i]->running;
    out.items[i].reclaimable_bytes = states[i]->reclaimable_bytes;
    out.items[i].skipped_drives = states[i]->skipped_drives;
  }
  co_return doc::write(out);
}

}  // namespace gabion::serve
