// FenceWatch finds out that the metadata was recovered without this node (metadata_recovery.h). Two such nodes that return would
// otherwise form a quorum of their own and serve an outdated cluster. What it is given outlives it; stop() before destruction.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "common/async.h"
#include "common/stop_flag.h"
#include "server/cluster/cluster_port.h"

namespace gabion::serve {

// Asks a node a question without meaning. Any reply proves that the node runs and accepts this one.
task<Result<rpc::Reply>> probe_node(ClusterPort& port, NodeId node, TimePoint deadline);

class FenceWatch {
 public:
  struct Options {
    ClusterPort& port;
    Clock& clock;
    std::function<std::vector<NodeId>()> members;  // of the metadata first, then other nodes
    std::function<void(NodeId told_by)> fenced;
  };

  FenceWatch(Options options, const Executor& executor) : options_(std::move(options)) {
    spawn(executor, gate_, "watch for a fence", run());
  }
  task<void> stop() {
    stopping_.set();
    return gate_.close();
  }

 private:
  task<void> run();

  const Options options_;
  Gate gate_;
  StopFlag stopping_;
};

}  // namespace gabion::serve
