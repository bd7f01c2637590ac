// MetadataMembers changes the members of each group that this node leads, one step at a time, until they are those that the
// cluster's state wants: see next_member_step(). Thread-safe. What it is given outlives it; stop() before destruction.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "common/async.h"
#include "common/stop_flag.h"
#include "metadata/cluster/agent.h"
#include "metadata/cluster/members.h"

namespace gabion::serve {

class MetadataMembers {
 public:
  // The groups that this node is a member of.
  using Groups = std::function<std::vector<metadata::raft::RaftGroup*>()>;
  MetadataMembers(NodeId self, Groups groups, Clock& clock) : self_(self), groups_(std::move(groups)), clock_(clock) {}

  void follow(const metadata::ClusterState& state, std::uint64_t version);
  // Which nodes are up and sound now, as the leader of group 0 says.
  void hear(const metadata::cluster::Orders& orders);
  void start(const Executor& executor) { spawn(executor, gate_, "metadata members", run()); }
  task<void> stop() {
    stopping_.set();
    return gate_.close();
  }

 private:
  task<void> run();
  task<bool> take_step(metadata::raft::RaftGroup& group);  // whether the members have changed
  // None while it is not known who is up.
  metadata::cluster::MemberStep next_step(const metadata::raft::GroupStatus& status) const;

  const NodeId self_;
  const Groups groups_;
  Clock& clock_;
  Gate gate_;
  StopFlag stopping_;
  mutable std::mutex mutex_;
  // Guarded by mutex_.
  std::vector<metadata::cluster::MemberCandidate> nodes_;  // as the state says
  std::map<metadata::raft::GroupId, std::vector<NodeId>> wanted_;
  std::uint64_t version_ = 0;      // of the state
  bool needs_check_ = false;       // see drain_needs_check()
  std::vector<NodeId> drains_next_;  // once the data has a narrower code
  metadata::cluster::Orders orders_;
  std::optional<TimePoint> heard_;
};

}  // namespace gabion::serve
