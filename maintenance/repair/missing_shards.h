// Compares what some drives hold with the blocks of their partitions. No shard is read.
#pragma once

#include <cstdint>
#include <functional>
#include <set>

#include "gateway/data/core.h"
#include "maintenance/blocks/block_ranges.h"

namespace gabion::gateway::data {

// Queues a durable repair of every shard that belongs on one of these drives and is not there. Returns their number. It fails if
// one of the drives is down, and with cancelled once `stopping` is true. It is paced, and goes through `range` in ascending
// order. `reached` is told up to where it is finished, the last time with the end of the range.
task<Result<std::uint64_t>> queue_missing_shards(Core& core, std::set<DriveId> drives, std::function<bool()> stopping,
                                                 BlockRange range = {0, UINT64_MAX},
                                                 std::function<task<void>(std::uint64_t last)> reached = nullptr);

struct BlockHolders {
  unsigned needed = 1;
  std::vector<DriveId> drives;  // one for each shard that was found
};
// Where the shards of a block that waits for repair are now. not_found: the block is garbage.
task<Result<BlockHolders>> find_block_holders(Core& core, Context ctx, metadata::GroupId group, metadata::ManifestId manifest,
                                              BlockId block, std::uint64_t suspect);

struct LossCount {
  std::uint64_t manifests = 0, bytes = 0;
  bool complete = false;  // false: the deadline came first, so there may be more
};
// The manifests that have a shard on one of these drives, and cannot be read from the other drives that are up.
task<LossCount> count_losses(Core& core, Context ctx, std::set<DriveId> drives);

}  // namespace gabion::gateway::data
