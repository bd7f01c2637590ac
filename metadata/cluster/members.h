// The members of one Raft group: the steps by which its leader reaches those that it should have, and what it reports. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "metadata/cluster/heartbeat.pb.h"
#include "metadata/raft/raft.h"
#include "metadata/records.pb.h"

namespace gabion::metadata::cluster {

inline constexpr std::size_t kVotersWanted = 3;

struct MemberStep {
  enum class Kind { none, add, promote, demote, remove, transfer };
  Kind kind = Kind::none;
  NodeId node{};
  friend bool operator==(const MemberStep&, const MemberStep&) = default;
};

// A node with the metadata role, as the cluster's state and the leader of group 0 know it.
struct MemberCandidate {
  NodeId node{};
  bool up = false;
  bool leaving = false;  // draining or out
  bool unsound = false;  // see Orders; it gets no new role, and no sound member goes because it is there
  bool awaited = false;  // it is leaving only because the cluster marked it out: its vote moves only to another node
  std::vector<std::string> domain = {};
  bool has_replica = false;  // of group 0
};

// How many pairs of nodes with these domains share a zone, a rack, ..., as one number in which a level outweighs all below it.
int crowding_of(const std::vector<const std::vector<std::string>*>& domains);

// `members` as the group has them; `self` leads it. Nodes that are not among the candidates have left the cluster. `wanted` is
// RangeInfo.members: a voter that it does not name is removed only when those that it names all vote and are up. If it is
// empty, the votes move apart into different failure domains. A node that loses its vote for that, or while it is awaited, stays
// a standby, and a former member that returns to service becomes one. Group 0 cannot drop a replica, and one that gets no entries
// would keep the keys of deleted objects, and keep its node's log from being cut.
MemberStep next_member_step(NodeId self, const std::vector<raft::Member>& members, const std::vector<MemberCandidate>& candidates,
                            const std::vector<NodeId>& wanted = {});

std::vector<NodeId> wanted_members(const RangeInfo& range);

// Of a group that this node leads, without its size and load.
GroupReport report_of(const raft::GroupStatus& status);

}  // namespace gabion::metadata::cluster
