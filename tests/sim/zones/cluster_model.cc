#include "tests/sim/zones/cluster_model.h"

#include <algorithm>
#include <catch2/catch_test_macros.hpp>

#include "maintenance/blocks/coding.h"
#include "metadata/cluster/absences.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/fence.h"
#include "metadata/cluster/members.h"
#include "metadata/cluster/narrowing.h"
#include "metadata/cluster/outages.h"
#include "metadata/cluster/placement.h"
#include "metadata/cluster/ring_change.h"
#include "metadata/cluster/splits.h"
#include "metadata/cluster/survival.h"
#include "metadata/level.h"
#include "server/admin/cluster/view_of_state.h"
#include "tests/unit/cluster/states.h"

namespace gabion::sim::zones {
namespace {

namespace cluster = metadata::cluster;
using metadata::raft::Member;
using metadata::raft::MemberRole;

constexpr std::size_t kGroups = 3;
constexpr int kRoundsMax = 200;

metadata::NodeInfo node_of(const Machine& machine) {
  metadata::NodeInfo node = cluster::test::node_info(machine.metadata);
  for (const std::string& level : machine.domain) node.add_domain(level);
  return node;
}

}  // namespace

ClusterModel::ClusterModel(const Machine& first) {
  state.set_automatic_class(true);
  state.set_level(metadata::kNewestLevel);
  state.mutable_range_policy()->set_automatic(true);
  state.add_ranges()->set_group(metadata::kRootGroup);
  groups[metadata::kRootGroup] = {{NodeId{1}, MemberRole::voter}};
  leaders_[metadata::kRootGroup] = NodeId{1};
  std::vector<metadata::DriveInfo> drives(first.drives);
  for (metadata::DriveInfo& drive : drives) drive = new_drive(first.weight);
  REQUIRE(apply(cluster::found(state, node_of(first), drives, {})));
}

cluster::Facts ClusterModel::facts() const {
  cluster::Facts out;
  out.stored_bytes = GiB;
  return out;
}

metadata::DriveInfo ClusterModel::new_drive(double weight) { return cluster::test::drive_info(++last_drive_, weight); }

bool ClusterModel::join(const Machine& machine) {
  std::vector<metadata::DriveInfo> drives(machine.drives);
  for (metadata::DriveInfo& drive : drives) drive = new_drive(machine.weight);
  if (!apply(cluster::add_node(state, node_of(machine), {}, {}))) return false;
  return apply(cluster::add_drives(state, NodeId{state.last_node()}, drives, {}));
}

bool ClusterModel::add_drive(NodeId node, double weight) {
  return apply(cluster::add_drives(state, node, {new_drive(weight)}, facts()));
}

bool ClusterModel::retire(const std::vector<NodeId>& nodes) {
  return apply(cluster::drain_node(state, nodes, facts())) && remove(nodes);
}

bool ClusterModel::lose(NodeId node) { return apply(cluster::mark_node_out(state, node, facts())) && remove({node}); }

bool ClusterModel::remove(const std::vector<NodeId>& nodes) {
  for (metadata::NodeInfo& node : *state.mutable_nodes()) {
    if (std::ranges::count(nodes, NodeId{node.id()}) == 0) continue;
    for (const auto& [group, members] : groups) REQUIRE(std::ranges::count(members, NodeId{node.id()}, &Member::node) == 0);
    node.set_metadata(false);
  }
  REQUIRE(apply(cluster::remove_node(state, nodes, facts())));
  return true;
}

bool ClusterModel::wait_out(const std::set<NodeId>& down) {
  return apply(cluster::mark_absent_out(state, *down.begin(), down, facts()));
}

bool ClusterModel::take_back(const std::set<NodeId>& nodes) {
  const bool done = apply(cluster::undrain_node(state, std::vector(nodes.begin(), nodes.end()), facts()));
  cluster::drop_ended_absences(state);
  return done;
}

bool ClusterModel::rebalance() { return apply(cluster::rebalance(state, facts())); }

bool ClusterModel::choose_automatic_code() { return apply(cluster::set_standard(state, std::nullopt, facts())); }

bool ClusterModel::apply(Result<cluster::Change> change) {
  if (!change) return false;
  if (change->plan.profile_before == change->plan.profile_after) {
    moved += change->plan.movement.moved;
    minimum += change->plan.movement.minimum;
  }
  state = std::move(change->state);
  int rounds = 0;
  do {
    REQUIRE(++rounds < kRoundsMax);  // the code does not change back and forth
    finish_jobs();
  } while (cluster::adapt_standard(state, facts()).value());
  reencode();
  settle_members();
  if (groups.size() < kGroups && state.nodes_size() > 2) split();
  return true;
}

void ClusterModel::finish_jobs() {
  do {
    if (state.has_narrowing()) {
      std::erase_if(stored, [this](erasure::Profile code) { return code.total() > cluster::profile_of(state).total(); });
    }
    cluster::test::finish_jobs(state);
    REQUIRE(cluster::drop_fenced(state, state.ring_epoch()).has_value());
  } while (cluster::carry_on_narrowing(state, facts()).value());
}

void ClusterModel::reencode() {
  const erasure::Profile standard = cluster::profile_of(state);
  const ring::Ring ring = cluster::test::ring_of(state);
  std::erase_if(stored, [&](erasure::Profile code) {
    return code == standard || gateway::data::is_underprotected(ring, {code}, standard, cluster::rule_for_codes(state));
  });
  stored.push_back(standard);
}

void ClusterModel::split() {
  const auto child = static_cast<metadata::GroupId>(groups.size());
  metadata::RangeInfo& range = *state.add_ranges();
  range.set_group(child);
  range.set_start(cluster::boundary_at(child, {}));
  groups[child] = groups[metadata::kRootGroup];
  std::erase_if(groups[child], [](const Member& member) { return member.role != MemberRole::voter; });
  leaders_[child] = leaders_[metadata::kRootGroup];
  settle_members();
}

void ClusterModel::settle_members() {
  for (int rounds = 0;; ++rounds) {
    REQUIRE(rounds < kRoundsMax);  // the voters come to rest
    cluster::PlacementFacts seen;
    for (const metadata::NodeInfo& node : state.nodes()) (node.out() ? seen.down : seen.up).insert(NodeId{node.id()});
    bool changed = false;
    for (const auto& [group, members] : groups) {
      changed |= step_members(group);
      metadata::raft::GroupStatus status;
      status.group = group;
      status.term = 1;
      status.members = members;
      status.members_index = members_index_;
      (seen.groups[group] = cluster::report_of(status)).set_bytes(MiB);
    }
    if (cluster::plan_ranges(state, seen).empty() && !changed) return;
  }
}

bool ClusterModel::step_members(metadata::GroupId group) {
  std::vector<cluster::MemberCandidate> nodes;
  for (const metadata::NodeInfo& node : state.nodes()) {
    const NodeId id{node.id()};
    if (!node.metadata()) continue;
    nodes.push_back({id, !node.out(), node.draining() || node.out(), false, cluster::is_awaited(state, id)});
    nodes.back().domain.assign(node.domain().begin(), node.domain().end());
  }
  std::vector<Member>& members = groups[group];
  for (const Member& member : members) {
    if (member.role == MemberRole::voter && cluster::find_node(state, leaders_[group])->out()) leaders_[group] = member.node;
  }
  const auto step =
      cluster::next_member_step(leaders_[group], members, nodes, cluster::wanted_members(*cluster::find_range(state, group)));
  const auto member = std::ranges::find(members, step.node, &Member::node);
  switch (step.kind) {
    case cluster::MemberStep::Kind::none: return false;
    case cluster::MemberStep::Kind::add: members.push_back({step.node, MemberRole::standby}); break;
    case cluster::MemberStep::Kind::promote: member->role = MemberRole::voter; break;
    case cluster::MemberStep::Kind::demote: member->role = MemberRole::standby; break;
    case cluster::MemberStep::Kind::remove: members.erase(member); break;
    case cluster::MemberStep::Kind::transfer: leaders_[group] = step.node; break;
  }
  ++members_index_;
  return true;
}

serve::ClusterView ClusterModel::view() const {
  std::vector<serve::NodeReport> reports;
  for (const metadata::NodeInfo& node : state.nodes()) {
    serve::NodeReport& report = reports.emplace_back();
    report.node = NodeId{node.id()};
    report.up = !node.out();
    report.metadata_copies = 4;
    for (const metadata::DriveInfo& drive : state.drives()) {
      if (drive.node() != node.id()) continue;
      serve::DriveReport& heard = report.drives.emplace_back();
      heard.id = DriveId::from_raw(drive.id()).value();
      heard.up = true;
      heard.capacity = heard.available = static_cast<std::uint64_t>(drive.weight()) * GiB;
    }
  }
  serve::ClusterView out = serve::view_of_state({state, 1}, reports, {}, leaders_.at(metadata::kRootGroup), 0).value();
  for (const auto& [group, members] : groups) {
    serve::RaftGroupView& seen = out.groups.emplace_back();
    seen.group = group;
    seen.leader = leaders_.at(group);
    for (const Member& member : members) {
      seen.members.push_back(
          {member.node, member.role == MemberRole::voter ? serve::RaftRole::voter : serve::RaftRole::standby, 1});
    }
  }
  out.stored.counted = out.stored.repairs_known = true;
  for (const erasure::Profile code : stored) {
    out.stored.codings.push_back({"STANDARD", code, false, GiB, cluster::profile_of(state)});
  }
  return out;
}

}  // namespace gabion::sim::zones
