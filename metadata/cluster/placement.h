// Which nodes hold each group, and when a range splits by itself: decisions about the cluster's state, from what the groups'
// leaders report. Group 0 is never placed. Pure. See docs/design/metadata-placement.md.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/result.h"
#include "metadata/cluster/registry.h"
#include "metadata/metadata.h"

namespace gabion::metadata::cluster {

struct PlacementFacts {
  std::set<NodeId> up;
  std::set<NodeId> down;                  // silent for long enough. A node that a new leader has not heard yet is neither
  std::set<NodeId> full;                  // a metadata drive has no room
  std::map<GroupId, GroupReport> groups;  // from the leader of the newest term
};
PlacementFacts placement_facts(const std::vector<NodeStatus>& nodes);

// One round. It always records moves that have ended and replaces members that leave the cluster. If the policy is automatic, it
// then begins at most one split or move. Returns a line for the log about each change; none: the state is unchanged.
std::vector<std::string> plan_ranges(ClusterState& state, const PlacementFacts& facts);

struct ReplicaMove {
  GroupId group = kRootGroup;
  NodeId from{}, to{};
};
// For an operator. Every refusal says what to do.
Result<void> begin_move(ClusterState& state, const PlacementFacts& facts, const ReplicaMove& move);

}  // namespace gabion::metadata::cluster
