// A simulated cluster whose metadata is divided again and again while clients write and read, machines, drives and the network
// fail, and members come and go. What must hold:
//   once          a command that was acknowledged happened once, also when it was sent again, to whichever group
//   there         what was acknowledged is read from then on, and is in exactly one group at the end
//   live          after the troubles, each group serves with a healed quorum (split_liveness.cc)
//   equal         in the end all members of a group have the same state
// With `placed`, the real planner splits the ranges and moves their replicas among six machines (split_placement.cc), and also:
//   kept          no machine drops a replica while it is a voter of the group
//   dropped       in the end no other machine than a group's members has anything of it
// The first broken promise is kept as a text. The same seed gives the same run.
#pragma once

#include <map>
#include <set>

#include "metadata/cluster/placement.h"
#include "tests/sim/raft/liveness.h"
#include "tests/sim/raft/split_machine.h"

namespace gabion::metadata::test {

struct SplitTroubles {
  bool messages = true;
  bool partitions = true;
  bool crashes = true;
  bool restarts = true;
  bool pauses = true;
  bool absences = true;      // of one machine, for longer than a split takes
  bool full_drives = true;
  bool failed_syncs = true;
  bool transfers = true;
  bool members = true;       // there is a fourth machine, and each group has three or four of them
  bool placed = false;       // in place of `members`, the planner and an operator move replicas, and machines are drained
  bool merges = false;       // with `placed`: then the troubles begin again, and all ranges are merged (split_merging.cc)
};

// What has happened during liveness phases.
struct LivenessEvents {
  std::size_t splits = 0, merges = 0, member_changes = 0;
  void add(const LivenessEvents& other) {
    splits += other.splits;
    merges += other.merges;
    member_changes += other.member_changes;
  }
};

class SplitCluster {
 public:
  SplitCluster(std::uint64_t seed, SplitTroubles troubles);
  ~SplitCluster();

  // Clients write, and the keys are divided at each of the places in turn, while the nemesis strikes; then the troubles end, and
  // all must be well. False when it does not stop, and then the cluster must not be destroyed.
  bool live(std::vector<std::string> places, Duration lasts);

  const std::string& failure() const { return failure_; }
  std::size_t acknowledged() const { return written_.size(); }
  std::size_t reads() const { return reads_; }
  std::size_t splits() const { return splits_; }
  std::size_t merges() const { return merges_; }
  std::size_t crashes() const { return crashes_; }
  std::size_t drops() const { return drops_; }
  std::size_t returns() const { return returns_; }  // of a group to a machine that had dropped it
  const LivenessEvents& liveness_events() const { return liveness_events_; }

 private:
  struct Owner {  // of the keys from `start` on
    std::string start;
    GroupId group = kRootGroup;
  };

  void broken(std::string what);
  // Who has which groups, and how far.
  std::string describe();
  bool step();
  template <class Condition>
  bool run_until(Condition condition, Duration limit);
  void spawn_task(task<void> work) { spawn(world_.executor(), gate_, "simulated task", std::move(work)); }

  bool away(const SplitMachine& machine) const { return away_ == machine.id() && world_.now_ns() < away_until_; }
  void start_machine(SplitMachine& machine);
  void stop_machine(SplitMachine& machine);
  void cut_machine(SplitMachine& machine);
  task<void> do_start(SplitMachine& machine);
  task<void> do_stop(SplitMachine& machine);
  task<void> do_bury(SplitMachine& machine);
  void strike();
  void strike_drives(SplitMachine& victim);
  void strike_members(NodeId victim);
  enum class Change { add, promote, demote, remove, transfer };
  task<void> change(std::shared_ptr<SplitMachine::Life> leader, GroupId group, Change what, NodeId node);
  // What supervisors do.
  void tend();
  void heal();

  // Asks members of the groups (none: of all there are) in turn until one decides, and tells which group that was; the answer of
  // one that died meanwhile does not count. Nothing when the run is over.
  template <class Value>
  using Decided = std::optional<std::pair<GroupId, Value>>;
  template <class Value, class Ask>
  task<Decided<Value>> ask_until(std::vector<GroupId> groups, Ask ask);
  task<Decided<CommandResult>> commit(std::vector<GroupId> groups, Command command);
  std::vector<GroupId> all_groups() const;
  task<void> client(int number);
  // Once, in whichever group.
  task<bool> write(std::string key);
  // As whoever meets a group that was not told of the bucket.
  task<void> open_bucket(GroupId group);
  task<void> read_back(std::string key);
  task<void> divide_all(std::vector<std::string> places);
  task<bool> divide(std::string place, GroupId child);
  task<void> trim(GroupId group);

  // --- The liveness phase ---
  raft::test::LivenessPhase::Subject liveness_subject();
  SplitMachine& machine_of(NodeId node) { return *machines_[static_cast<std::size_t>(node) - 1]; }
  void repair(SplitMachine& machine);
  task<bool> commit_and_read(NodeId node, GroupId group, Duration allowed);
  void check_liveness();

  // --- With `placed` ---
  struct Known {  // by one machine
    ClusterState state;
    ClusterState stored;  // which it begins with after a restart
    std::vector<cluster::GroupReport> reported;
    std::set<GroupId> open, dropped;
    const SplitMachine::Life* life = nullptr;
  };
  void found_placement();
  RangeInfo placement_at(NodeId node, GroupId group);
  task<void> run_placement();
  void hear(SplitMachine& machine);
  void note_drops(SplitMachine& machine);
  task<void> carry_out_splits();
  task<void> change_members(SplitMachine& machine);
  void strike_placement(NodeId victim);
  bool has_come_to_rest();

  // --- With `merges` ---
  void live_merges(const std::function<bool()>& calm);
  task<std::optional<CommandResult>> commit_in(GroupId group, Command command);
  task<void> merge_all();
  bool has_only_root();

  // Who has the group, as its leader knows; nobody while there is none.
  std::vector<SplitMachine*> members(GroupId group, std::uint64_t& last);
  bool settled();
  bool equal();
  task<void> check_all();
  std::string new_id();

  sim::SimWorld world_;
  SeededRng choices_;
  sim::SimNetwork network_;
  const SplitTroubles troubles_;
  std::vector<std::unique_ptr<SplitMachine>> machines_;
  std::set<NodeId> busy_;  // starting or stopping
  NodeId away_{};
  std::uint64_t away_until_ = 0;
  GroupId last_group_ = kRootGroup;
  std::map<GroupId, std::string> starts_;  // of the groups' keys
  BucketId bucket_ = 0;
  std::map<std::string, bool> written_;  // acknowledged keys
  std::size_t reads_ = 0, splits_ = 0, crashes_ = 0;
  bool writing_ = true, dividing_ = false, over_ = false, checked_ = false;
  int clients_ = 0;
  std::uint64_t keys_ = 0;
  ClusterState state_;
  cluster::PlacementFacts facts_;
  std::map<NodeId, Known> known_;
  std::map<GroupId, raft::GroupStatus> newest_members_;  // that any leader has committed
  std::size_t drops_ = 0, returns_ = 0, merges_ = 0;
  bool operating_ = true;
  std::string failure_;
  Gate gate_, closing_;
  std::optional<raft::test::LivenessPhase> liveness_;
  LivenessEvents liveness_events_;
  std::uint64_t steps_ = 0;
};

}  // namespace gabion::metadata::test
