// Where the shards of a block are in its buffer. They are in a row, except for large ones, each of which starts at the offset in
// a page that it will have on its drive. The drive then writes it without a copy.
#pragma once

#include <cstdint>

#include "gateway/data/layout.h"

namespace gabion::gateway::data {

struct ShardPlaces {
  // For a block of this layout. In a row when the shards are small or `buffer` has no room for the gaps.
  static ShardPlaces for_drives(const BlockLayout& layout, MutableBytes buffer);

  bool in_a_row() const { return shard_bytes == SIZE_MAX; }
  std::size_t of_sealed_byte(std::size_t position) const { return first + position + position / shard_bytes * gap; }
  // Closes the gaps between the first `sealed` bytes, for a block that ended before the size that the places were made for.
  void move_into_a_row(MutableBytes buffer, std::size_t sealed);

  std::size_t first = 0;
  std::size_t shard_bytes = SIZE_MAX;
  std::size_t gap = 0;  // after each shard
};

}  // namespace gabion::gateway::data
