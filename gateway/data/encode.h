// A sealed block becomes shards. CPU work on the calling thread.
#pragma once

#include <vector>

#include "gateway/data/core.h"
#include "gateway/data/shard_places.h"

namespace gabion::gateway::data {

// All shards of the block, in order, as slices of `buffer`: it has the sealed block at `places` and room for
// layout.buffer_bytes(), where padding and parity are written. Copies are all the same slice.
std::vector<Bytes> encode_block(Core& core, const BlockRef& block, const Buffer& buffer, ShardPlaces places = {});
// Those of its shards alone that are `wanted`, in that order. `sealed` is the sealed block, cut anyhow; a shard that is in one
// piece is not copied.
std::vector<Bytes> encode_shards(Core& core, const BlockRef& block, std::span<const Bytes> sealed,
                                 const std::vector<unsigned>& wanted);

}  // namespace gabion::gateway::data
