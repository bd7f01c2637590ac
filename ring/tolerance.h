// How many further failures blocks survive on the drives of a ring. Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <vector>

#include "ring/ring.h"

namespace gabion::ring {

// Any `nodes` nodes, or any `drives` drives, may fail. Both are -1 when too few shards are left already. Ordered by nodes first.
struct Tolerance {
  int nodes = 0;
  int drives = 0;
  bool readable() const { return drives >= 0; }
  friend auto operator<=>(const Tolerance&, const Tolerance&) = default;
};

// What both survive.
Tolerance weakest(Tolerance a, Tolerance b);

// A block has `shards` shards on the first drives of its row. Any `needed` of them suffice to read it.
struct Spread {
  unsigned needed = 1;
  unsigned shards = 1;
  unsigned width = shards;  // the k+m that selects the row. It is more than `shards` for a block that is stored as copies
};

// How many of the nodes or drives that hold these numbers of a block's shards may fail. -1: too few shards are left already.
int failures_survived(std::vector<unsigned> held, unsigned needed);

// What blocks would survive on the drives of `ring` after a rebalance that gives their width a table.
Tolerance achievable(const Ring& ring, Spread spread);

// A ring and its failed drives. The ring must outlive it.
class FailureModel {
 public:
  // `down` is indexed like Ring::drives(); empty: all drives are up.
  explicit FailureModel(const Ring& ring, std::vector<bool> down = {});

  // Bit i of `missing` is set when shard i is not on its drive.
  Tolerance of_partition(std::uint32_t partition, Spread spread, std::uint64_t missing = 0) const;
  Tolerance of_all_partitions(Spread spread) const;

 private:
  const Ring& ring_;
  std::vector<bool> down_;
  std::vector<std::size_t> node_of_;  // by drive
};

}  // namespace gabion::ring
