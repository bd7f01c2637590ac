// Keeps nodes that were fenced off by `gabion recover-metadata` out of the cluster's repositories and replication targets. The
// recovered cluster leaves the time of its recovery there, and a cluster of the same id that does not know of it is refused.
#pragma once

#include "maintenance/backup/repository/target.h"
#include "metadata/metadata.h"

namespace gabion::backup {

// denied: the metadata was recovered without this node. What it is given outlives the task.
task<Result<void>> pass_fence(Context ctx, metadata::Metadata& metadata, repository::Target& target);

}  // namespace gabion::backup
