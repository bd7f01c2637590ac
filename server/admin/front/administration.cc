#include "server/admin/front/administration.h"

#include "server/admin/accounts/admin_keys_api.h"
#include "server/admin/cluster/cluster_api.h"
#include "server/admin/front/openapi.h"

namespace gabion::serve {
namespace {

// A node that does not answer an operator's question in this time is as good as gone.
constexpr Duration kPeerTimeout = std::chrono::seconds(20);

task<Result<AdminAnswer>> ask(rpc::Peers* peers, TimePoint latest, Context ctx, NodeId node, AdminRequest request) {
  if (peers == nullptr) co_return Error(Errc::unavailable, "this node is standalone");
  ctx.deadline = std::min(ctx.deadline, latest);
  co_return co_await ask_node(*peers, ctx, node, std::move(request));
}

}  // namespace

AskNode Administration::ask_through(rpc::Peers* peers, Clock* clock) {
  return [peers, clock](Context ctx, NodeId node, AdminRequest request) {
    return ask(peers, clock->now() + kPeerTimeout, ctx, node, std::move(request));
  };
}

ClusterControlOptions Administration::with_ask(ClusterControlOptions options, AskNode ask) {
  options.ask = std::move(ask);
  return options;
}

Administration::Administration(Options options)
    : ask_(ask_through(options.peers, options.control.clock)),
      control_(with_ask(options.control, ask_)),
      accounts_(*options.control.metadata, *options.accounts, *options.directory, options.limiter),
      usage_({*options.control.metadata, *options.directory, std::move(options.books), std::move(options.prices),
              *options.control.clock, options.reports}),
      keys_(options.keys),
      upgrade_(*options.control.metadata, control_, ask_, *options.control.clock),
      traffic_(*options.control.metadata, control_, ask_, *options.control.clock),
      disk_parts_{options.control.metadata, options.accounts, options.directory},
      parts_(*options.control.parts),
      api_(control_, ask_, parts_, options.reports),
      front_(api_, *options.directory, options.region, *options.control.clock, options.audit) {
  for (const AdminRoutes& routes : {cluster_routes(control_), accounts_.routes(), keys_.routes(), upgrade_.routes(),
                                    traffic_.routes(), admin_key_routes(*options.accounts, *options.control.clock),
                                    description_routes(parts_)}) {
    parts_.add(routes);
  }
  parts_.add(usage_);
}

void Administration::serve_disks(const gateway::objects::Layer& layer, const gateway::links::Links& links,
                                 const gateway::iam::api::Backend& people) {
  disk_parts_.layer = &layer;
  disk_parts_.links = &links;
  disk_parts_.people = &people;
  accounts_.use_directories(people);
  parts_.add(disks_.emplace(disk_parts_).routes());
}

task<Result<rpc::Reply>> Administration::handle(Context ctx, rpc::Peer peer, rpc::Method, std::string header, Bytes) {
  return answer_node(api_, ctx, peer, std::move(header));
}

}  // namespace gabion::serve
