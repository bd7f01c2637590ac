// What the rings and the states of the drives say about a block's shards, without asking a drive. Pure.
#pragma once

#include <optional>

#include "gateway/data/placement.h"

namespace gabion::gateway::data {

// Where the previous rings had a shard.
struct ShardOrigin {
  bool moved = false;      // on another drive than its home
  bool given_up = false;   // on a drive that has been marked out or replaced
  bool reachable = false;  // on a drive other than its home that is up
};
ShardOrigin origin_of(const Placement::View& view, const BlockRef& block, unsigned shard);

// How many more shards the block can lose, counting those on drives that are only down. nullopt: it has no shard to rebuild.
// The block's length need not be known.
std::optional<unsigned> spare_shards(const Placement::View& view, const BlockRef& block);

// A drive is down, or its node is awaited.
inline bool lacks_drives(const Placement::View& view) { return view.awaits_nodes || view.up_count() < view.drives.size(); }
// A drive that was down is up, or no node is awaited any more.
bool has_wait_ended(const Placement::View& before, const Placement::View& now);

}  // namespace gabion::gateway::data
