// MemberSearch finds the metadata members among the addresses of `--join` while a node waits for a quorum. A node can record its
// new address only with a quorum, so members that have all moved would otherwise never meet. What it is given outlives it.
#pragma once

#include <string>
#include <vector>

#include "common/async.h"
#include "common/stop_flag.h"
#include "server/cluster/cluster_port.h"

namespace gabion::serve {

class MemberSearch {
 public:
  struct Options {
    ClusterPort& port;
    Clock& clock;
    NodeId self{};
    metadata::ClusterState state;  // as the node has known it last
    std::vector<std::string> addresses;
  };

  // Searches until it is destroyed. The destructor blocks.
  MemberSearch(Options options, Executor executor);
  MemberSearch(const MemberSearch&) = delete;
  MemberSearch& operator=(const MemberSearch&) = delete;
  ~MemberSearch();

 private:
  task<void> run();
  task<bool> find(const metadata::NodeInfo& member);

  const Options options_;
  const Executor executor_;
  StopFlag stopping_;
  Gate gate_;
};

}  // namespace gabion::serve
