#include "server/admin/health/voters.h"

#include <algorithm>
#include <optional>

namespace gabion::serve {
namespace {

bool votes_in(const RaftGroupView& group, NodeId node) {
  return std::any_of(group.members.begin(), group.members.end(),
                     [node](const RaftMemberView& member) { return member.node == node && member.role == RaftRole::voter; });
}

// Failures that it still survives; negative without a quorum.
std::ptrdiff_t quorum_margin(const VoterCount& count) {
  return static_cast<std::ptrdiff_t>(count.up) - static_cast<std::ptrdiff_t>(count.all / 2 + 1);
}

}  // namespace

VoterCount count_voters(const ClusterView& view) {
  std::optional<VoterCount> weakest;
  for (const RaftGroupView& group : view.groups) {
    VoterCount count;
    count.reported = true;
    for (const NodeView& node : view.nodes) {
      if (!votes_in(group, node.id)) continue;
      ++count.all;
      count.up += node.up ? 1 : 0;
    }
    const auto rank = [](const VoterCount& of) { return std::pair(quorum_margin(of), of.all); };
    if (count.all != 0 && (!weakest || rank(count) < rank(*weakest))) weakest = count;
  }
  if (weakest) return *weakest;
  VoterCount roles;
  for (const NodeView& node : view.nodes) {
    if (!node.metadata || node.out) continue;
    ++roles.all;
    roles.up += node.up ? 1 : 0;
  }
  return roles;
}

std::size_t settled_voters(const metadata::ClusterState& state, const std::vector<RaftGroupView>& groups,
                           const std::vector<NodeId>& up) {
  // Of a group that does not report its members, any node with the role may be one.
  const auto settled = [&](const RaftGroupView& group) {
    std::size_t staying = 0, eligible = 0;
    for (const metadata::NodeInfo& node : state.nodes()) {
      if (!node.metadata() || node.draining() || node.out()) continue;
      const bool votes = group.members.empty() || votes_in(group, NodeId{node.id()});
      staying += votes ? 1 : 0;
      eligible += votes || std::find(up.begin(), up.end(), NodeId{node.id()}) != up.end() ? 1 : 0;
    }
    // A group does not grow to two voters, as that is less available than one.
    return eligible >= kVotersWanted ? kVotersWanted : std::max<std::size_t>(staying, 1);
  };
  std::size_t fewest = groups.empty() ? settled(RaftGroupView()) : kVotersWanted;
  for (const RaftGroupView& group : groups) fewest = std::min(fewest, settled(group));
  return fewest;
}

}  // namespace gabion::serve
