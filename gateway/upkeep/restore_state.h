// Reads what a bucket knows of its restores, for background work. The arguments outlive the task.
#pragma once

#include "gateway/objects/disk_restore.pb.h"
#include "metadata/metadata.h"

namespace gabion::gateway::upkeep {

// Empty if it was never restored.
task<Result<objects::DiskRestore>> read_restore_state(Context ctx, metadata::Metadata& metadata, const metadata::Bucket& bucket);

}  // namespace gabion::gateway::upkeep
