#include "server/cluster/known_state.h"

#include "server/cluster/membership.h"

namespace gabion::serve {

void KnownState::set(const metadata::Metadata::VersionedClusterState& current) {
  Membership known;
  *known.mutable_state() = current.state;
  known.set_version(current.version);
  const std::lock_guard lock(mutex_);
  encoded_ = known.SerializeAsString();
}

task<Result<rpc::Reply>> KnownState::handle(Context, rpc::Peer peer, rpc::Method, std::string, Bytes) {
  if (peer.node == NodeId{}) co_return Error(Errc::denied, "only nodes of the cluster may read its state");
  const std::lock_guard lock(mutex_);
  co_return rpc::Reply{{}, Bytes::copy_of(encoded_)};
}

task<Result<metadata::Metadata::VersionedClusterState>> ask_known_state(rpc::Peers& peers, NodeId node, TimePoint deadline) {
  rpc::Channel* const channel = peers.find(node);
  if (channel == nullptr) co_return Error(Errc::unavailable, "the node is unknown");
  Context ctx;
  ctx.deadline = deadline;
  CO_TRY(const rpc::Reply reply, co_await channel->call(ctx, rpc::Method::known_state, {}, {}));
  Membership known;
  if (!known.ParseFromArray(reply.payload.view().data(), static_cast<int>(reply.payload.size()))) {
    co_return Error(Errc::corrupt, "the node's state cannot be decoded");
  }
  co_return metadata::Metadata::VersionedClusterState{std::move(*known.mutable_state()), known.version()};
}

}  // namespace gabion::serve
