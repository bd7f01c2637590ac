#include "server/local/node_certificate.h"

#include "common/log.h"
#include "metadata/cluster/edit_state.h"
#include "server/cluster/authority_change.h"
#include "server/cluster/cluster_setup.h"
#include "server/cluster/joining.h"
#include "server/config/addresses.h"

namespace gabion::serve {

// Each step can be repeated, should a later one fail.
task<Result<void>> open_to_others(NodeBase& node, std::string listen) {
  if (node.port.port() != 0) co_return Error(Errc::already_exists, "this node is already in a cluster");
  if (listen.empty()) listen = node.config.cluster_listen;
  if (listen.empty()) {
    co_return Error(Errc::invalid,
                    "specify the cluster port: --listen ADDRESS:PORT, or cluster.listen in the node's configuration");
  }
  CO_TRY(const net::ListenAddress address, cluster_listen_address(listen));
  const std::string reached = node.config.cluster_advertise.empty() ? listen : node.config.cluster_advertise;
  CO_CHECK(check_reachable(reached));
  CO_CHECK(co_await open_to_others(node.cluster_metadata(), node.secrets, node.self, reached, node.membership.record(),
                                   node.clock, node.rng));
  CO_CHECK(co_await node.membership.save());
  if (!node.port.connected()) CO_CHECK(node.port.connect({node.cluster, node.self}, credentials_of(node.membership.record())));
  CO_CHECK(node.port.listen(address));
  LOG(info, "serve", "accepting join requests from other nodes", field("address", reached));
  co_return Result<void>();
}

void renew_own_certificate(NodeBase& node) {
  const auto renewed = renew_certificate(node.state(), node.secrets, node.membership.record(), node.clock, node.rng);
  if (!renewed) {
    LOG(error, "cluster", "the certificate of this node was not renewed", field("error", renewed.error().message));
    return;
  }
  if (!*renewed) return;
  node.membership.save_soon();
  if (!node.port.connected()) return;
  auto replaced = node.port.replace(credentials_of(node.membership.record()));
  if (!replaced) LOG(error, "cluster", "the new certificate cannot be used", field("error", replaced.error().message));
}

task<Result<void>> follow_authority(NodeBase& node) {
  if (!has_step_to_take(node.state(), node.self)) co_return Result<void>();
  const metadata::ClusterState heard = node.state();
  renew_own_certificate(node);
  if (!follows_authority(node.membership.record(), heard))
    co_return Error(Errc::unavailable, "the certificate is not renewed yet");
  // Others rely on it, so it must be so after a restart too.
  CO_CHECK(co_await node.membership.save());
  const Context ctx{.deadline = node.clock.now() + std::chrono::seconds(5)};
  const auto take = [&](metadata::ClusterState& state) { return take_step(state, heard, node.self); };
  CO_TRY(const auto taken, co_await metadata::cluster::edit_state(node.cluster_metadata(), ctx, take));
  LOG(info, "cluster", "applied a step of the CA rotation", field("over", !taken.state.has_authority_change()));
  co_return Result<void>();
}

task<Result<void>> rewrap_authority(NodeBase& node, Context ctx) {
  const auto edit = [&node](metadata::ClusterState& state) -> Result<void> {
    TRY(const bool changed, wrap_authority_anew(state, node.secrets.master_key, node.rng));
    return changed ? Result<void>() : Error(Errc::already_exists, "it is wrapped by this master key");
  };
  const auto done = co_await metadata::cluster::edit_state(node.cluster_metadata(), ctx, edit);
  if (!done && done.error().code != Errc::already_exists) co_return done.error();
  co_return Result<void>();
}

}  // namespace gabion::serve
