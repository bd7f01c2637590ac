// The ranges of keys as an operator sees and splits them, from the cluster's state. Pure.
#pragma once

#include <map>
#include <vector>

#include "metadata/cluster/placement.h"
#include "metadata/metadata.h"
#include "server/admin/cluster_view.h"
#include "server/admin/range_view.h"

namespace gabion::serve {

// What is known beside the state.
struct RangeFacts {
  std::vector<metadata::Bucket> buckets;
  std::vector<RaftGroupView> groups;
  std::vector<metadata::GroupId> removing;
  std::map<metadata::GroupId, std::uint64_t> objects;
  std::map<metadata::GroupId, metadata::cluster::GroupReport> reports;
};

RangesView ranges_view(const metadata::ClusterState& state, const RangeFacts& facts);

// How far the split is that made this group. not_found.
Result<SplitView> split_view(const metadata::ClusterState& state, metadata::GroupId child, const RangeFacts& facts);

RangePolicyView range_policy_view(const metadata::ClusterState& state);
// denied: the feature level does not allow it.
Result<void> change_range_policy(metadata::ClusterState& state, const RangePolicyView& wish);

Result<MoveView> move_view(const metadata::ClusterState& state, metadata::GroupId group);  // not_found

struct PlannedSplit {
  SplitPlan plan;
  metadata::ClusterState state;  // with the split decided
};
// not_found: there is no such bucket; invalid: no object can have this key; and what begin_split() refuses.
Result<PlannedSplit> plan_split(const metadata::ClusterState& state, const SplitWish& wish, const RangeFacts& facts);

}  // namespace gabion::serve
