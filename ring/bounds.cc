#include "ring/bounds.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>

namespace gabion::ring {
namespace {

// The failed domains hold no more than their upper bounds, and no more than the lower bounds of the others leave.
int guaranteed_at(const Tree& tree, Height height, Spread spread) {
  std::vector<unsigned> most, least;
  for (NodeIndex i = 0; i < tree.size(); ++i) {
    if (tree.height(i) != height) continue;
    most.push_back(tree.node(i).most);
    least.push_back(tree.node(i).least);
  }
  std::ranges::sort(most, std::greater<>());
  std::ranges::sort(least, std::greater<>());
  unsigned by_most = 0, by_least = spread.width - std::accumulate(least.begin(), least.end(), 0U);
  std::size_t failures = 0;
  for (; failures < most.size(); ++failures) {
    by_most += most[failures];
    by_least += least[failures];
    if (std::min(by_most, by_least) > spread.parity()) break;
  }
  return static_cast<int>(failures);
}

// An upper bound alone leaves the weights the most freedom. Lower bounds are for rows such as 2+1+1+1, which survive two
// failures with three parity shards where 2+2+1 does not.
bool pursue(Tree& tree, Spread spread, Height height, int failures) {
  const Bounds before = tree.bounds();
  const unsigned even = spread.parity() / static_cast<unsigned>(failures);
  for (unsigned most = std::max(even, 1U); most <= spread.parity(); ++most) {
    Bounds bounds = before;
    bounds[height].most = std::min(bounds[height].most, most);
    if (most > even) bounds[height].least = std::max(bounds[height].least, most - 1);
    if (tree.set_bounds(bounds) && guaranteed_at(tree, height, spread) >= failures) return true;
  }
  tree.set_bounds(before);
  return false;
}

Bounds bounds_kept_by(const Ring& ring, const Tree& tree) {
  Bounds bounds;
  for (Height height = 0; height < tree.drive_depth(); ++height) bounds[height] = {ring.width(), 0};
  for (std::uint32_t partition = 0; partition < ring.partitions(); ++partition) {
    const std::vector<unsigned> counts = tree.count_row(ring.row(partition));
    for (NodeIndex i = 1; i < tree.size(); ++i) {
      Bound& bound = bounds[tree.height(i)];
      bound.most = std::max(bound.most, counts[i]);
      if (counts[i] < tree.node(i).capacity) bound.least = std::min(bound.least, counts[i]);
    }
  }
  return bounds;
}

}  // namespace

Tree tree_for(std::span<const Drive> drives, unsigned width, const Goals& goals) {
  Tree tree(drives, width);
  if (tree.node(kRoot).capacity < width) return tree;
  std::vector<Goal> codes = goals.codes;
  std::erase_if(codes, [width](const Goal& goal) { return goal.spread.width != width; });
  const Height widest = tree.drive_depth() - 1;
  for (Height height = std::min(std::max(goals.rule, kNodeHeight), widest); height >= kNodeHeight; --height) {
    for (const Goal& goal : codes) pursue(tree, goal.spread, height, 1);
  }
  for (const Goal& goal : codes) {
    for (Height height = widest; height >= kNodeHeight; --height) {
      int failures = goal.kept.at(height);
      while (failures > 0 && !pursue(tree, goal.spread, height, failures)) --failures;
    }
  }
  return tree;
}

Tree tree_of(const Ring& ring) {
  Tree tree(ring.drives(), ring.width());
  std::vector<double> places(ring.drives().size());
  for (const DriveIndex drive : ring.table()) ++places[drive];
  const auto deviation = [&] {
    const std::vector<double> shares = tree.shares();
    double sum = 0;
    for (std::size_t i = 0; i < places.size(); ++i) {
      const auto drive = static_cast<DriveIndex>(i);
      if (tree.has(drive)) sum += std::max(0.0, std::abs(places[i] - shares[tree.leaf(drive)] * ring.partitions()) - 1);
    }
    return sum;
  };
  double lowest = deviation();
  if (lowest == 0) return tree;
  const Bounds kept = bounds_kept_by(ring, tree);
  for (unsigned Bound::* const side : {&Bound::most, &Bound::least}) {
    for (Height height = kNodeHeight; height < tree.drive_depth(); ++height) {
      const Bounds before = tree.bounds();
      Bounds bounds = before;
      bounds[height].*side = kept[height].*side;
      const double now = tree.set_bounds(bounds) ? deviation() : lowest;
      if (now < lowest)
        lowest = now;
      else
        tree.set_bounds(before);
    }
  }
  return tree;
}

Tolerance guaranteed(const Tree& tree, Spread spread) {
  Tolerance out;
  for (Height height = 0; height < tree.drive_depth(); ++height) out.at(height) = guaranteed_at(tree, height, spread);
  return out;
}

}  // namespace gabion::ring
