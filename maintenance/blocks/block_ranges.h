// Sets of blocks, as ranges of the leading 8 bytes of their ids. A ring partition is such a range. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "gateway/data/placement.h"
#include "maintenance/blocks/share.h"

namespace gabion::gateway::data {

struct BlockRange {
  std::uint64_t first = 0, last = 0;
  BlockId first_block() const;
};
using BlockRanges = std::vector<BlockRange>;  // ascending and disjoint

// The size of a partition of the largest ring. Workers divide a job by it, so it is the same in every release.
inline constexpr std::uint64_t kSmallestPartition = std::uint64_t{1} << 50;

bool is_in_ranges(const BlockRanges& ranges, const BlockId& block);

// These return one range for each partition of the current ring.
BlockRanges all_partitions(const ring::Ring& ring);
BlockRanges partitions_on(const ring::Ring& ring, const std::set<DriveId>& drives);
// Those in which any previous ring has a shard on another drive.
BlockRanges moved_partitions(const Placement::View& view);

// Every worker gets an equal slice of every partition. A block's worker does not depend on the ring.
BlockRanges share_of_ranges(const BlockRanges& ranges, Share share);

}  // namespace gabion::gateway::data
