// Merges of key ranges in the cluster's state: which ones are worth trying, and how the table of ranges follows when one was
// carried out (merger.h does that). Pure. See docs/design/range-merges.md.
#pragma once

#include <string_view>
#include <vector>

#include "metadata/cluster/placement.h"

namespace gabion::metadata::cluster {

// For so long a range must have existed, and none of its objects may have changed.
inline constexpr WallMicros kMergeAgeUs = WallMicros{30} * 24 * 3600 * 1'000'000;

// Records the time in ranges that have none, or one in the future. Returns whether there were any.
bool date_ranges(ClusterState& state, WallMicros now);

// Old and small ranges with their predecessors, without an id; none while the cluster is busy. The groups check the rest.
std::vector<PendingMerge> merge_candidates(const ClusterState& state, const PlacementFacts& facts, WallMicros now);

// Ends the pending merge if it has this id. With `absorbed`, its source leaves the table.
void finish_merge(ClusterState& state, std::uint64_t id, bool absorbed);

// After a recovery the state may lack steps of a merge that the group at `place` in the table has taken, as `own` shows. Makes
// one correction, with `id` for a merge that has to be resumed, or returns false. The preceding group must agree with the state.
bool correct_merges(ClusterState& state, int place, const OwnRange& own, std::uint64_t id);

// The placement of a group that was merged away. It makes every node drop its replica.
RangeInfo ended_placement();

// Whether a replica whose keys end at `end` lacks keys that a merge has given to its group.
bool has_missed_merge(const ClusterState& state, GroupId group, std::string_view end);

}  // namespace gabion::metadata::cluster
