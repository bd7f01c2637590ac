// The liveness phase of a simulation (invariant L2). After the random faults, it heals a random quorum of each group and the
// links between its nodes. All other nodes and links keep their faults, and some of those nodes soon crash. In some runs the
// healed nodes are slow. Every group must then commit and read within a bounded time. One thread; the world and the network
// outlive it.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "tests/support/sim/sim_network.h"
#include "tests/support/sim/sim_thread.h"

namespace gabion::metadata::raft::test {

class LivenessPhase {
 public:
  // The simulated cluster. Its nodes are numbered from 1.
  struct Subject {
    std::size_t nodes = 0;
    Duration election{};
    std::function<std::vector<GroupStatus>(NodeId)> replicas;  // none while the node is off
    std::function<bool(GroupId)> is_merged;
    std::function<void(NodeId)> repair;     // ends the faults of its hardware
    std::function<void(NodeId)> supervise;  // starts it if it is off, and stops it if it has failed
    std::function<void(NodeId)> crash;
    std::function<void(NodeId, Duration)> set_sync_time;
    std::function<sim::SimThread&(NodeId)> processor;
    std::function<task<bool>(NodeId, GroupId, Duration allowed)> commit_and_read;
    std::function<bool(Duration)> run_for;  // false: another invariant is violated
  };

  LivenessPhase(sim::SimWorld& world, sim::SimNetwork& network, Gate& gate, std::uint64_t seed, Subject subject)
      : world_(world), network_(network), gate_(gate), choices_(seed), subject_(std::move(subject)) {}

  // Learns the committed members of the groups. Call it regularly during the faults.
  void observe();
  // Returns the violation, or an empty string. Once all groups serve, `check_more` may look for one in the same conditions, and
  // passes time with advance(). The caller heals the rest of the cluster afterwards.
  std::string run(const std::function<std::string()>& check_more = {});
  // Of all groups, since run() began.
  std::size_t member_changes() const { return member_changes_; }
  bool advance();  // by a tenth of an election timeout; false as for Subject::run_for

 private:
  enum class Slowness { none, syncs, processors };

  bool heal_quorums();  // true: it has healed a further node
  void heal_quorum_of(const GroupStatus& status);
  bool has_left(NodeId node, GroupId group) const;
  void heal(NodeId node);
  void start_probes();
  task<void> probe(NodeId node, GroupId group);
  std::optional<GroupId> unserved_group() const;
  Duration limit() const;
  Duration up_to(Duration most) { return Duration(choices_.below(static_cast<std::uint64_t>(most.count()))); }

  sim::SimWorld& world_;
  sim::SimNetwork& network_;
  Gate& gate_;
  SeededRng choices_;
  const Subject subject_;
  std::map<GroupId, GroupStatus> newest_;  // with the newest committed members
  std::size_t member_changes_ = 0;
  Slowness slowness_ = Slowness::none;
  std::set<NodeId> healed_;
  std::map<NodeId, TimePoint> next_pause_;  // of the starved nodes
  std::set<std::pair<NodeId, GroupId>> probing_;
  std::map<GroupId, unsigned> served_;
};

}  // namespace gabion::metadata::raft::test
