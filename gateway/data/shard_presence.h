// Whether the shards that a manifest names are on the drives, for writes that would share them and for maintenance.
#pragma once

#include "gateway/data/core.h"

namespace gabion::gateway::data {

enum class ShardCheck {
  listed,    // the drive's index has it
  verified,  // the drive has read it, and its checksums match
};
enum class Presence { present, missing, unknown };

// At its home, or where an older ring had it. unknown: it was not found, and its home is down. `view` outlives the task.
task<Presence> find_shard(const Placement::View& view, Context ctx, BlockRef block, unsigned shard, ShardCheck check);

// A drive for each shard that is found anywhere, also where a writer has handed it off. A shard whose bit is set in `suspect` is
// read and verified at its home.
task<std::vector<DriveId>> find_holders(const Placement::View& view, Context ctx, BlockRef block, std::uint64_t suspect);

// Whether every block of this manifest could lose one more shard, as a block that was just acknowledged can. Missing shards are
// queued for repair. `manifest` outlives the task.
task<bool> is_safe_to_share(Core& core, Context ctx, metadata::ManifestId id, const metadata::Manifest& manifest,
                            ShardCheck check);

}  // namespace gabion::gateway::data
