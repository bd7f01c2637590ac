#include "ring/tolerance.h"

#include <algorithm>
#include <functional>
#include <map>

namespace gabion::ring {

Tolerance weakest(Tolerance a, Tolerance b) { return {std::min(a.nodes, b.nodes), std::min(a.drives, b.drives)}; }

FailureModel::FailureModel(const Ring& ring, std::vector<bool> down) : ring_(ring), down_(std::move(down)) {
  down_.resize(ring.drives().size(), false);
  std::map<std::vector<std::string>, std::size_t> nodes;
  for (const Drive& drive : ring.drives()) node_of_.push_back(nodes.try_emplace(drive.domain, nodes.size()).first->second);
}

Tolerance FailureModel::of_partition(std::uint32_t partition, Spread spread, std::uint64_t missing) const {
  const auto row = ring_.row(partition);
  std::vector<std::pair<int, std::size_t>> held;  // shards, node
  int spare = -static_cast<int>(spread.needed);
  for (std::size_t shard = 0; shard < std::min<std::size_t>({spread.shards, row.size(), 64}); ++shard) {
    if (down_[row[shard]] || (missing >> shard & 1) != 0) continue;
    ++spare;
    const std::size_t node = node_of_[row[shard]];
    const auto known = std::find_if(held.begin(), held.end(), [node](const auto& entry) { return entry.second == node; });
    if (known == held.end())
      held.emplace_back(1, node);
    else
      ++known->first;
  }
  if (spare < 0) return {-1, -1};
  // In the worst case the nodes with the most shards fail.
  std::sort(held.begin(), held.end(), std::greater<>());
  Tolerance out{0, spare};
  for (const auto& [shards, node] : held) {
    spare -= shards;
    if (spare < 0) break;
    ++out.nodes;
  }
  return out;
}

Tolerance FailureModel::of_all_partitions(Spread spread) const {
  Tolerance out = of_partition(0, spread);
  for (std::uint32_t partition = 1; partition < ring_.partitions(); ++partition) {
    out = weakest(out, of_partition(partition, spread));
  }
  return out;
}

}  // namespace gabion::ring
