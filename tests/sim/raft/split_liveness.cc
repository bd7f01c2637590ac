// The part of SplitCluster that runs the LivenessPhase, while splits, moves and merges continue.
#include "metadata/lineage.h"
#include "tests/sim/raft/split_cluster.h"

namespace gabion::metadata::test {

void SplitCluster::repair(SplitMachine& machine) {
  if (away(machine)) away_until_ = 0;
  machine.make_room();
  // Only a start takes a failed drive back.
  if (troubles_.failed_syncs) stop_machine(machine);
}

// The command changes nothing, and is allowed on full drives. A group that is frozen for a merge commits it as `moved`.
task<bool> SplitCluster::commit_and_read(NodeId node, GroupId group, Duration allowed) {
  const auto life = machine_of(node).life();
  LocalGroup* const replica = life ? life->metadata->find(group) : nullptr;
  if (replica == nullptr || !life->work.enter()) co_return false;
  const Context ctx{.deadline = world_.clock().now() + allowed};
  Command command;
  command.mutable_trim_journal()->set_before_us(1);
  command.mutable_trim_journal()->set_limit(1);
  const auto committed = co_await replica->commit(ctx, std::move(command));
  const auto read = co_await replica->raft().read_barrier(ctx);
  life->work.leave();
  co_return (committed || committed.error().code == Errc::moved) && read && !life->dead;
}

raft::test::LivenessPhase::Subject SplitCluster::liveness_subject() {
  raft::test::LivenessPhase::Subject subject;
  subject.nodes = machines_.size();
  subject.election = SplitMachine::kElection;
  subject.replicas = [this](NodeId node) {
    std::vector<raft::GroupStatus> statuses;
    if (const auto life = machine_of(node).life()) {
      for (const LocalGroup* const group : life->metadata->groups()) statuses.push_back(group->raft().status());
    }
    return statuses;
  };
  subject.is_merged = [this](GroupId group) { return heir_group(group, state_) != group; };
  subject.repair = [this](NodeId node) { repair(machine_of(node)); };
  subject.supervise = [this](NodeId node) {
    if (machine_of(node).failed()) stop_machine(machine_of(node));
    start_machine(machine_of(node));
  };
  subject.crash = [this](NodeId node) { cut_machine(machine_of(node)); };
  subject.set_sync_time = [this](NodeId node, Duration time) {
    for (std::size_t i = 0; i < machine_of(node).drives(); ++i) machine_of(node).drive_thread(i).set_cost(time);
  };
  subject.processor = [this](NodeId node) -> sim::SimThread& { return machine_of(node).processor(); };
  subject.commit_and_read = [this](NodeId node, GroupId group, Duration allowed) {
    return commit_and_read(node, group, allowed);
  };
  subject.run_for = [this](Duration duration) {
    const TimePoint end = world_.clock().now() + duration;
    bool is_running = true;
    while (is_running && world_.clock().now() < end) is_running = step();
    return is_running;
  };
  return subject;
}

void SplitCluster::check_liveness() {
  const std::size_t splits = splits_, merges = merges_;
  if (const std::string violation = liveness_->run(); !violation.empty()) broken(violation + describe());
  liveness_events_.add({splits_ - splits, merges_ - merges, liveness_->member_changes()});
}

}  // namespace gabion::metadata::test
