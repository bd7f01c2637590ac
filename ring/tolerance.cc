#include "ring/tolerance.h"

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>

namespace gabion::ring {

Tolerance weakest(Tolerance a, Tolerance b) { return {std::min(a.nodes, b.nodes), std::min(a.drives, b.drives)}; }

int failures_survived(std::vector<unsigned> held, unsigned needed) {
  std::ranges::sort(held, std::greater<>());  // in the worst case, those with the most shards fail
  unsigned left = std::accumulate(held.begin(), held.end(), 0U);
  int survived = -1;
  for (const unsigned shards : held) {
    if (left < needed) break;
    ++survived;
    left -= shards;
  }
  return survived;
}

Tolerance achievable(const Ring& ring, Spread spread) {
  const Tolerance now = FailureModel(ring).of_all_partitions(spread);
  // No table does better than dealing the shards out to the nodes in turn. That bound usually spares the build.
  std::map<std::vector<std::string>, unsigned> drives;
  for (const Drive& drive : ring.drives()) drives[drive.domain] += drive.weight > 0 ? 1 : 0;
  std::vector<unsigned> held(drives.size());
  for (unsigned round = 0, dealt = 0; round < spread.shards; ++round) {
    auto on_node = held.begin();
    for (auto node = drives.begin(); node != drives.end() && dealt < spread.shards; ++node, ++on_node) {
      if (node->second <= round) continue;
      ++*on_node;
      ++dealt;
    }
  }
  if (failures_survived(std::move(held), spread.needed) <= now.nodes) return now;
  const auto rebuilt = build(ring, ring.drives(), spread.width, ring.partition_bits());
  return rebuilt ? std::max(now, FailureModel(*rebuilt).of_all_partitions(spread)) : now;
}

FailureModel::FailureModel(const Ring& ring, std::vector<bool> down) : ring_(ring), down_(std::move(down)) {
  down_.resize(ring.drives().size(), false);
  std::map<std::vector<std::string>, std::size_t> nodes;
  for (const Drive& drive : ring.drives()) node_of_.push_back(nodes.try_emplace(drive.domain, nodes.size()).first->second);
}

Tolerance FailureModel::of_partition(std::uint32_t partition, Spread spread, std::uint64_t missing) const {
  const auto row = ring_.row(partition, spread.width);
  std::vector<unsigned> held(row.size());  // at the first place of each node
  int spare = -static_cast<int>(spread.needed);
  for (std::size_t shard = 0; shard < std::min<std::size_t>({spread.shards, row.size(), 64}); ++shard) {
    if (down_[row[shard]] || (missing >> shard & 1) != 0) continue;
    ++spare;
    std::size_t first = 0;
    while (node_of_[row[first]] != node_of_[row[shard]]) ++first;
    ++held[first];
  }
  return {failures_survived(std::move(held), spread.needed), std::max(spare, -1)};
}

Tolerance FailureModel::of_all_partitions(Spread spread) const {
  Tolerance out = of_partition(0, spread);
  for (std::uint32_t partition = 1; partition < ring_.partitions(); ++partition) {
    out = weakest(out, of_partition(partition, spread));
  }
  return out;
}

}  // namespace gabion::ring
