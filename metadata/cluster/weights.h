// The weights of drives. A weight is the size of the drive's file system in GiB, unless an operator has set it. Pure.
#pragma once

#include "metadata/cluster/layout.h"

namespace gabion::metadata::cluster {

double weight_of_size(std::uint64_t bytes);

// The size of a ZFS dataset falls and rises with what its neighbours store. So the cluster follows only growth by itself.
enum class Resize { growth, both_ways };
// Updates the weights that differ from Facts::sizes by more than a tenth. Returns a summary; empty: nothing has changed.
std::string follow_sizes(ClusterState& state, const Facts& facts, Resize resize);
// Rebalances for drives that have grown, once no other change is in progress. False: nothing is due.
Result<bool> follow_growth(ClusterState& state, const Facts& facts);

// The drive gets the weight of a drive of `bytes`. With 0, its weight follows its own size again.
Result<Change> set_weight(ClusterState state, const DriveId& id, std::uint64_t bytes, const Facts& facts);

}  // namespace gabion::metadata::cluster
