#include "metadata/cluster/pin_service.h"

namespace gabion::metadata::cluster {

task<Result<std::vector<ManifestId>>> PinService::pinned(Context ctx) {
  if (needs_.controller.leads()) co_return co_await needs_.controller.pinned(ctx);
  const NodeId leader = needs_.leader();
  rpc::Channel* const channel = leader == NodeId{} ? nullptr : needs_.peers.find(leader);
  if (channel == nullptr) co_return Error(Errc::unavailable, "the cluster has no leader to report the active reads");
  ctx.deadline = std::min(ctx.deadline, needs_.clock.now() + std::chrono::seconds(5));
  CO_TRY(const rpc::Reply reply, co_await channel->call(ctx, rpc::Method::pinned, {}, {}));
  PinnedReply pins;
  if (!pins.ParseFromArray(reply.payload.data(), static_cast<int>(reply.payload.size()))) {
    co_return Error(Errc::invalid, "the report of active reads cannot be decoded");
  }
  co_return std::vector<ManifestId>(pins.manifests().begin(), pins.manifests().end());
}

task<Result<rpc::Reply>> PinService::handle(Context ctx, rpc::Peer peer, rpc::Method, std::string, Bytes) {
  if (peer.node == NodeId{}) co_return Error(Errc::denied, "only nodes of the cluster may list its active reads");
  CO_TRY(const auto reported, co_await needs_.controller.pinned(ctx));
  const auto local = needs_.pinned_here();
  PinnedReply pins;
  pins.mutable_manifests()->Add(reported.begin(), reported.end());
  pins.mutable_manifests()->Add(local.begin(), local.end());
  if (pins.ByteSizeLong() > rpc::kPayloadMax) co_return Error(Errc::too_large, "there are too many active reads to list");
  co_return rpc::Reply{{}, Bytes::copy_of(pins.SerializeAsString())};
}

}  // namespace gabion::metadata::cluster
