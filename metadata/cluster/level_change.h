// Raises a cluster's feature level: at the end of an upgrade, and when a node starts on metadata that is below
// kOldestServedLevel. Each step can be repeated, and several nodes can take the steps at once.
// It needs only a quorum of each group.
#pragma once

#include "metadata/level.h"
#include "metadata/metadata.h"

namespace gabion::metadata::cluster {

// Changes the state of a cluster whose groups all have the level.
void announce_level(ClusterState& state, Level level);

// Raises every group, and then the cluster.
task<Result<void>> raise_level(Metadata& metadata, Context ctx, Level level);

// The same to kOldestServedLevel, in a cluster that runs no job. It begins only once every group answers, because its first
// change ends the way back to the release that wrote the data.
task<Result<void>> migrate(Metadata& metadata, Context ctx);

}  // namespace gabion::metadata::cluster
