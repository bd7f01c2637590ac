// KnownState serves the cluster's state as this node last received it, also without a quorum. `gabion recover-metadata` asks for
// it. Thread-safe.
#pragma once

#include <mutex>

#include "common/rpc/rpc.h"
#include "metadata/metadata.h"

namespace gabion::serve {

class KnownState final : public rpc::Handler {
 public:
  void set(const metadata::Metadata::VersionedClusterState& current);
  // Method::known_state.
  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override;

 private:
  std::mutex mutex_;
  std::string encoded_;  // a Membership that has only its state and version
};

task<Result<metadata::Metadata::VersionedClusterState>> ask_known_state(rpc::Peers& peers, NodeId node, TimePoint deadline);

}  // namespace gabion::serve
