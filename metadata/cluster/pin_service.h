// PinService gives the garbage collector of any metadata node the manifests that readers on all nodes have pinned. Only the
// leader of group 0 receives their reports, so other nodes call it with Method::pinned. Thread-safe; its arguments outlive it.
#pragma once

#include "metadata/cluster/controller.h"

namespace gabion::metadata::cluster {

class PinService final : public rpc::Handler {
 public:
  struct Needs {
    Controller& controller;
    rpc::Peers& peers;
    Clock& clock;
    std::function<NodeId()> leader;
    // The controller leaves out the pins of a node that has only the metadata role.
    std::function<std::vector<ManifestId>()> pinned_here;
  };
  explicit PinService(Needs needs) : needs_(std::move(needs)) {}

  // As each node reported them after the call began.
  task<Result<std::vector<ManifestId>>> pinned(Context ctx);
  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override;

 private:
  const Needs needs_;
};

}  // namespace gabion::metadata::cluster
