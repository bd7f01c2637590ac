#include "metadata/cluster/heartbeat_relay.h"

#include "metadata/cluster/controller.h"

namespace gabion::metadata::cluster {

task<Result<rpc::Reply>> HeartbeatRelay::handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes) {
  if (peer.node == NodeId{}) co_return Error(Errc::denied, "only nodes of the cluster report to it");
  Heartbeat heartbeat;
  if (!heartbeat.ParseFromString(header)) co_return Error(Errc::invalid, "a heartbeat cannot be decoded");
  const NodeId sender{heartbeat.sender()};
  if (options_.controller != nullptr && options_.controller->leads()) {
    co_return rpc::Reply{options_.controller->receive(sender, std::move(heartbeat)).SerializeAsString(), Bytes()};
  }
  // One hop only, or two nodes that take each other for the leader would pass it back and forth.
  rpc::Channel* const leader = peer.node == sender ? options_.peers.find(options_.leader()) : nullptr;
  if (leader == nullptr) co_return Error(Errc::not_leader, "this node cannot pass the heartbeat on to a leader");
  co_return co_await leader->call(ctx, method, std::move(header), {});
}

}  // namespace gabion::metadata::cluster
