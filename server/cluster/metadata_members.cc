#include "server/cluster/metadata_members.h"

#include <algorithm>

#include "common/log.h"
#include "metadata/cluster/absences.h"
#include "metadata/cluster/copy_checks.h"

namespace gabion::serve {
namespace {

constexpr Duration kMembersInterval = std::chrono::seconds(1);
constexpr Duration kMembersStepTime = std::chrono::seconds(5);  // other groups wait, and so does stop()
constexpr Duration kHeardFor = std::chrono::seconds(3);         // heartbeats come twice a second

using metadata::cluster::MemberCandidate;
using metadata::cluster::MemberStep;

}  // namespace

void MetadataMembers::follow(const metadata::ClusterState& state, std::uint64_t version) {
  std::vector<MemberCandidate> nodes;
  for (const metadata::NodeInfo& node : state.nodes()) {
    if (!node.metadata()) continue;
    const NodeId id{node.id()};
    nodes.push_back({.node = id, .leaving = node.draining() || node.out(), .awaited = metadata::cluster::is_awaited(state, id)});
    nodes.back().domain.assign(node.domain().begin(), node.domain().end());
  }
  const std::lock_guard lock(mutex_);
  nodes_ = std::move(nodes);
  drains_next_.clear();
  for (const std::uint32_t node : state.narrowing().drain_nodes()) drains_next_.push_back(NodeId{node});
  version_ = version;
  needs_check_ = metadata::cluster::drain_needs_check(state);
  for (const metadata::RangeInfo& range : state.ranges()) wanted_[range.group()] = metadata::cluster::wanted_members(range);
  for (const metadata::PendingSplit& split : state.splits()) wanted_[split.child()] = wanted_[split.parent()];
  stopping_.wake();
}

void MetadataMembers::hear(const metadata::cluster::Orders& orders) {
  const std::lock_guard lock(mutex_);
  orders_ = orders;
  heard_ = clock_.now();
}

MemberStep MetadataMembers::next_step(const metadata::raft::GroupStatus& status) const {
  const std::lock_guard lock(mutex_);
  if (!status.leads || nodes_.empty() || !heard_ || clock_.now() - *heard_ > kHeardFor) return {};
  if (needs_check_ && orders_.reply_version < version_) return {};  // the reply may be from before the drain
  const std::vector<NodeId> wanted = wanted_.contains(status.group) ? wanted_.at(status.group) : std::vector<NodeId>();
  std::vector<MemberCandidate> nodes = nodes_;
  for (MemberCandidate& node : nodes) {
    node.up = node.node == self_ || std::ranges::count(orders_.up, node.node) != 0;
    node.unsound = std::ranges::count(orders_.unsound, node.node) != 0;
    node.has_replica = status.group == 0 && std::ranges::count(orders_.root_replicas, node.node) != 0;
    // Re-encoding reads all metadata, and would never end under a damaged leader.
    if (node.unsound && wanted.empty() && std::ranges::count(drains_next_, node.node) != 0) node.leaving = true;
  }
  return metadata::cluster::next_member_step(self_, status.members, nodes, wanted);
}

task<void> MetadataMembers::run() {
  while (!stopping_) {
    bool changed = false;
    const auto groups = groups_();
    for (metadata::raft::RaftGroup* const group : groups) {
      if (!stopping_ && co_await take_step(*group)) changed = true;
    }
    if (!changed) co_await stopping_.sleep(clock_, kMembersInterval);
  }
}

task<bool> MetadataMembers::take_step(metadata::raft::RaftGroup& group) {
  const auto status = group.status();
  const MemberStep step = next_step(status);
  Context ctx;
  ctx.deadline = clock_.now() + kMembersStepTime;
  Result<void> done;
  const char* what = "";
  switch (step.kind) {
    case MemberStep::Kind::none: co_return false;
    case MemberStep::Kind::add: what = "added"; done = co_await group.add(ctx, step.node); break;
    case MemberStep::Kind::promote: what = "has a vote"; done = co_await group.promote(ctx, step.node); break;
    case MemberStep::Kind::demote: what = "has no vote"; done = co_await group.demote(ctx, step.node); break;
    case MemberStep::Kind::remove: what = "removed"; done = co_await group.remove(ctx, step.node); break;
    case MemberStep::Kind::transfer: what = "to lead"; done = co_await group.transfer(ctx, step.node); break;
  }
  if (done) {
    LOG(info, "cluster", "metadata membership changed", field("group", status.group),
        field("node", to_string(step.node)), field("change", what));
  } else if (done.error().code != Errc::deadline) {  // a large state takes many steps to arrive
    LOG(warn, "cluster", "cannot change metadata membership, will retry", field("group", status.group),
        field("node", to_string(step.node)), field("change", what), field("error", done.error().message));
  }
  co_return done.has_value();
}

}  // namespace gabion::serve
