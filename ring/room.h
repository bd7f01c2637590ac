// How much data still fits on the drives of a ring. Pure.
//
// The sum of the free space says little, as every block needs k+m drives on enough nodes. So this fills all partitions evenly.
// When a drive is full, its shards go to other drives, as a writer's do. The room under a rule ends when a block would not meet
// that rule. The room with full protection ends when a block would have two shards on one drive, or would survive less than the
// ring's table does.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "ring/tolerance.h"

namespace gabion::ring {

struct Room {
  std::uint64_t bytes = 0;          // of objects
  std::vector<std::uint64_t> left;  // the free bytes of each drive after that
};

// `free` is indexed like Ring::drives(). The room is that with full protection if there is no rule, if the ring has only one
// node, or if its table does not meet the rule.
Room room(const Ring& ring, Spread spread, std::span<const std::uint64_t> free, std::optional<Height> rule = {});

}  // namespace gabion::ring
