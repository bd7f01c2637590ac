// The voters of the metadata groups: how many there are, and how many a change of the layout leaves. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "metadata/cluster/members.h"
#include "metadata/records.pb.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

using metadata::cluster::kVotersWanted;

struct VoterCount {
  std::size_t all = 0, up = 0;
  bool reported = false;  // false: no group reports its members, and nodes with the metadata role are counted instead
};

// Of the group that is closest to losing its quorum.
VoterCount count_voters(const ClusterView& view);

// How many voters the smallest group has once its members have followed `state`, as MetadataMembers makes them do. A node that
// is not `up` can stay a voter, but cannot become one.
std::size_t settled_voters(const metadata::ClusterState& state, const std::vector<RaftGroupView>& groups,
                           const std::vector<NodeId>& up);

}  // namespace gabion::serve
