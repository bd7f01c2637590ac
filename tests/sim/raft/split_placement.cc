// The part of SplitCluster that plays the leader of group 0 and every node's agent: it keeps the cluster's state, runs the real
// planner on reports that may be old, and lets each machine follow a copy of the state that may be old too.
#include <fmt/format.h>

#include <algorithm>

#include "metadata/cluster/members.h"
#include "metadata/cluster/merges.h"
#include "metadata/cluster/range_policy.h"
#include "metadata/cluster/splits.h"
#include "metadata/lineage.h"
#include "tests/sim/raft/split_cluster.h"

namespace gabion::metadata::test {
namespace {

constexpr Duration kPlacementRound = std::chrono::milliseconds(100);
constexpr int kPlacedGroupsMax = 5;  // keeps a life short

}  // namespace

void SplitCluster::found_placement() {
  for (const auto& machine : machines_) {
    NodeInfo& node = *state_.add_nodes();
    node.set_id(static_cast<std::uint32_t>(machine->id()));
    node.set_metadata(true);
  }
  RangePolicy& policy = *state_.mutable_range_policy();
  policy.set_automatic(true);
  const bool by_size = choices_.below(2) == 0;
  if (by_size) policy.set_split_bytes(8 * KiB);
  if (!by_size) policy.set_split_writes_per_second(10);
  policy.set_split_after_seconds(1);
}

RangeInfo SplitCluster::placement_at(NodeId node, GroupId group) {
  const ClusterState& state = known_[node].state;
  if (const RangeInfo* const range = cluster::find_range(state, group)) return *range;
  if (heir_group(group, state) != group) return cluster::ended_placement();
  RangeInfo pending;
  for (const PendingSplit& split : state.splits()) {
    const RangeInfo* const parent = cluster::find_range(state, split.parent());
    if (split.child() == group && parent != nullptr) *pending.mutable_members() = parent->members();
  }
  return pending;
}

task<void> SplitCluster::run_placement() {
  for (auto& machine : machines_) spawn_task(change_members(*machine));
  // The planner splits only while all is well, and a life in trouble must have something to move too.
  (void)cluster::begin_split(state_, cluster::boundary_at(bucket_, "m"));
  while (!over_) {
    co_await world_.clock().sleep(kPlacementRound);
    facts_ = {};
    for (auto& machine : machines_) hear(*machine);
    for (auto& machine : machines_) note_drops(*machine);
    if (operating_ && choices_.below(8) == 0) strike_placement(machines_[choices_.below(machines_.size())]->id());
    cluster::plan_ranges(state_, facts_);
    if (state_.splits().empty() || dividing_ || over_) continue;
    dividing_ = true;
    spawn_task(carry_out_splits());
  }
}

void SplitCluster::hear(SplitMachine& machine) {
  Known& known = known_[machine.id()];
  const auto life = machine.life();
  if (!life) {
    known.state = known.stored;
    known.reported.clear();
    if (away(machine)) facts_.down.insert(machine.id());
    return;
  }
  if (choices_.below(3) == 0) {
    if (choices_.below(4) == 0) known.stored = known.state;
    known.state = state_;
    life->gauge->set_policy(cluster::policy_in_force(state_));
    life->metadata->follow_placement();
  }
  const bool reports = choices_.below(3) == 0;
  if (reports) known.reported.clear();
  for (const LocalGroup* const group : life->metadata->groups()) {
    const raft::GroupStatus status = group->raft().status();
    if (!status.leads) continue;
    if (status.members_index > newest_members_[status.group].members_index) newest_members_[status.group] = status;
    if (!reports) continue;
    cluster::GroupReport& report = known.reported.emplace_back(cluster::report_of(status));
    const RangeMeasure measure = life->gauge->measure(status.group);
    report.set_bytes(measure.bytes);
    report.set_writes_per_second(measure.writes_per_second);
    if (state_.ranges_size() >= kPlacedGroupsMax) continue;
    report.set_size_split(measure.size_split);
    report.set_load_split(measure.load_split);
  }
  facts_.up.insert(machine.id());
  for (const cluster::GroupReport& report : known.reported) {
    if (report.term() >= facts_.groups[report.group()].term()) facts_.groups[report.group()] = report;
  }
}

// Within one run of a process, only a drop closes a group.
void SplitCluster::note_drops(SplitMachine& machine) {
  Known& known = known_[machine.id()];
  const auto life = machine.life();
  if (std::exchange(known.life, life.get()) != life.get() || !life) known.open.clear();
  if (!life) return;
  std::set<GroupId> open;
  for (const LocalGroup* const group : life->metadata->groups()) {
    open.insert(group->id());
    if (group->state().applied() >= raft::kBaseIndex) returns_ += known.dropped.erase(group->id());
  }
  for (const GroupId group : std::exchange(known.open, open)) {
    if (open.contains(group) || heir_group(group, state_) != group) continue;
    ++drops_;
    known.dropped.insert(group);
    const raft::Member voter{machine.id(), raft::MemberRole::voter};
    if (std::ranges::count(newest_members_[group].members, voter) == 0) continue;
    broken(fmt::format("{} dropped group {}, in which it votes", to_string(machine.id()), group));
  }
}

task<void> SplitCluster::carry_out_splits() {
  const PendingSplit split = state_.splits(0);
  last_group_ = split.child();
  starts_[split.child()] = split.at();
  if (co_await divide(split.at(), split.child())) {
    cluster::finish_split(state_, split.child());
    ++splits_;
    co_await trim(split.parent());
    co_await trim(split.child());
  }
  dividing_ = false;
}

task<void> SplitCluster::change_members(SplitMachine& machine) {
  using Kind = cluster::MemberStep::Kind;
  while (!over_) {
    co_await world_.clock().sleep(kPlacementRound);
    for (GroupId id = 0; id <= last_group_ && machine.life(); ++id) {
      const auto life = machine.life();
      const LocalGroup* const group = life->metadata->find(id);
      const ClusterState& state = known_[machine.id()].state;
      if (group == nullptr || !group->raft().status().leads || state.nodes().empty()) continue;
      if (heir_group(id, state) != id) continue;
      std::vector<cluster::MemberCandidate> nodes;
      for (const NodeInfo& node : state.nodes()) {
        nodes.push_back({NodeId{node.id()}, facts_.up.contains(NodeId{node.id()}), node.draining()});
      }
      const auto wanted = cluster::wanted_members(placement_at(machine.id(), id));
      const cluster::MemberStep step = cluster::next_member_step(machine.id(), group->raft().status().members, nodes, wanted);
      if (step.kind == Kind::none) continue;
      Change what = Change::transfer;
      if (step.kind == Kind::add) what = Change::add;
      if (step.kind == Kind::promote) what = Change::promote;
      if (step.kind == Kind::demote) what = Change::demote;
      if (step.kind == Kind::remove) what = Change::remove;
      co_await change(life, id, what, step.node);
    }
  }
}

// An operator drains the machine or takes that back, or moves a replica to it.
void SplitCluster::strike_placement(NodeId victim) {
  if (choices_.below(10) == 0) {
    for (NodeInfo& node : *state_.mutable_nodes()) node.set_draining(NodeId{node.id()} == victim && !node.draining());
    return;
  }
  if (state_.ranges_size() < 2) return;
  const RangeInfo& range = state_.ranges(1 + static_cast<int>(choices_.below(state_.ranges_size() - 1)));
  if (range.members().empty()) return;
  const NodeId from{range.members(static_cast<int>(choices_.below(range.members_size())))};
  (void)cluster::begin_move(state_, facts_, {range.group(), from, victim});
}

bool SplitCluster::has_come_to_rest() {
  if (!state_.splits().empty()) return false;
  for (const RangeInfo& range : state_.ranges()) {
    if (range.group() == kRootGroup) continue;
    if (range.settled_index() == 0) return false;
    for (auto& machine : machines_) {
      if (!machine->life()) return false;
      const bool is_member = std::ranges::count(range.members(), static_cast<std::uint32_t>(machine->id())) != 0;
      bool has_any = machine->life()->metadata->find(range.group()) != nullptr;
      for (std::size_t drive = 0; drive < machine->drives(); ++drive) {
        has_any = has_any || machine->image(range.group(), drive).mark.has_value();
      }
      if (has_any != is_member) return false;
    }
  }
  return true;
}

}  // namespace gabion::metadata::test
