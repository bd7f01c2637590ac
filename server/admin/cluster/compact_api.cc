#include "server/admin/cluster/compact_api.h"

#include <array>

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

constexpr std::string_view kCompactPath = "/admin/v1/compact", kCompactNodePath = "/admin/v1/compact/node";

struct CompactRoute {
  AdminOperation operation;
};

constexpr std::array kCompactRoutes = {
    CompactRoute{http_get<doc::Compaction>("compact", "GetCompaction", "Whether each node still compacts, and its garbage.")},
    CompactRoute{http_post<doc::Compaction>("compact", "StartCompaction", "Rewrite all segments that have garbage.")},
    CompactRoute{{"GET", "compact/node"}}, CompactRoute{{"POST", "compact/node"}}};

}  // namespace

std::vector<AdminOperation> CompactApi::operations() { return operations_of(kCompactRoutes); }

bool CompactApi::serves(std::string_view path) const { return path == kCompactPath || path == kCompactNodePath; }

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

task<Result<boost::json::object>> CompactApi::answer(Context ctx, std::string method, std::string path, boost::json::object) {
  CO_CHECK(find_route(kCompactRoutes, method, path));
  if (path == kCompactNodePath) {
    CO_TRY(const NodeState own, co_await ask_node(ctx, needs_.self, method));
    co_return doc::write(doc::NodeCompaction{to_string(needs_.self), own.running, own.reclaimable_bytes, {}, own.skipped_drives});
  }
  CO_TRY(const auto current, co_await needs_.metadata.cluster_state(ctx));
  doc::Compaction out;
  std::vector<task<Result<NodeState>>> asked;
  for (const metadata::NodeInfo& node : current.state.nodes()) {
    if (!node.chunkserver() || node.out()) continue;
    out.items.emplace_back().node = to_string(NodeId{node.id()});
    asked.push_back(ask_node(ctx, NodeId{node.id()}, method));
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
