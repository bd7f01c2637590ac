// HeartbeatRelay passes on the heartbeat of a node that cannot reach the leader, and receives such heartbeats at the leader. So
// a leader with a bad link does not take running nodes for down. Thread-safe. Everything in the options outlives it.
#pragma once

#include <functional>

#include "common/rpc/rpc.h"

namespace gabion::metadata::cluster {

class Controller;

class HeartbeatRelay final : public rpc::Handler {
 public:
  struct Options {
    rpc::Peers& peers;
    std::function<NodeId()> leader;    // as far as it is known; NodeId 0: not at all. Thread-safe
    Controller* controller = nullptr;  // of this node, when it is a member of the metadata
  };
  explicit HeartbeatRelay(Options options) : options_(std::move(options)) {}

  // Method::relayed_heartbeat.
  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override;

 private:
  const Options options_;
};

}  // namespace gabion::metadata::cluster
