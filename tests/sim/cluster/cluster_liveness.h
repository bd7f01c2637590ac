// The liveness run of the cluster simulation (invariant L2). Nodes, also the voters of the metadata, lose their power, and links
// are cut, while an operator starts jobs. At a random moment the LivenessPhase heals a majority of the voters, and all other
// faults stay. Then clients must be served through the healed nodes, and every job must end, or name a cause of its wait that
// exists. One thread. What it is given outlives it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "tests/sim/cluster/cluster_node.h"
#include "tests/sim/raft/liveness.h"

namespace gabion::test {

class ClusterLiveness {
 public:
  using Nodes = std::vector<std::unique_ptr<ClusterNode>>;
  // `operate` changes the layout or starts a job.
  ClusterLiveness(ClusterShared& shared, Nodes& nodes, metadata::BucketId bucket, std::function<task<void>()> operate);

  // Returns the violation, or an empty string. All faults have ended by then.
  std::string run();

 private:
  using Link = std::pair<NodeId, NodeId>;

  Rng& rng() { return world_.rng(); }
  std::unique_ptr<ClusterNode>& node(NodeId id) { return nodes_[static_cast<std::size_t>(id) - 1]; }
  NodeId random_node() { return nodes_[rng().below(nodes_.size())]->self(); }

  void strike();
  void cut(NodeId from, NodeId to);
  void mend(NodeId node);
  bool is_cut(NodeId a, NodeId b) const;
  void power_off(NodeId id);
  task<void> lose_power(NodeId id);
  void power_on(NodeId id);
  void await_shutdowns();

  metadata::raft::test::LivenessPhase::Subject subject();
  task<bool> commit_and_read(NodeId leader, Duration allowed);
  std::string check_jobs();
  std::optional<std::string> misreported_job();
  bool is_true_cause(const std::string& text);

  ClusterShared& shared_;
  sim::SimWorld& world_;
  Nodes& nodes_;
  const metadata::BucketId bucket_;
  const std::function<task<void>()> operate_;
  Gate gate_;
  std::set<Link> cuts_;
  std::set<NodeId> healed_;
  std::map<NodeId, std::optional<ClusterNode::Drives>> off_;  // nullopt while the node's tasks are still ending
  metadata::raft::test::LivenessPhase phase_;
};

}  // namespace gabion::test
