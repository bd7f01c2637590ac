#include "ring/goals.h"

#include <algorithm>
#include <limits>

#include "ring/bounds.h"

namespace gabion::ring {

Forecast forecast(std::span<const Drive> drives, Height rule, const Goal& goal) {
  const Tree tree = tree_for(drives, goal.spread.width, {rule, {goal}});
  if (tree.node(kRoot).capacity < goal.spread.width) return {Domains(drives).survived({}, 1), 0};
  Forecast out{guaranteed(tree, goal.spread), std::numeric_limits<double>::infinity()};
  const std::vector<double> shares = tree.shares();
  for (std::size_t drive = 0; drive < drives.size(); ++drive) {
    const auto index = static_cast<DriveIndex>(drive);
    if (!tree.has(index) || shares[tree.leaf(index)] <= 0) continue;
    out.capacity = std::min(out.capacity, drives[drive].weight / shares[tree.leaf(index)] * goal.spread.needed);
  }
  return out;
}

Tolerance achievable(const Ring& ring, Spread spread, Height rule) {
  const Tolerance now = FailureModel(ring).of_all_partitions(spread);
  Tolerance more = now;
  ++more.nodes;
  // That bound usually spares the build.
  const Tree best = tree_for(ring.drives(), spread.width, {rule, {{spread, more}}});
  if (best.node(kRoot).capacity < spread.width || !guaranteed(best, spread).improves_on(now, rule)) return now;
  const auto rebuilt = build(ring, ring.drives(), spread.width, ring.partition_bits(), {rule, {{spread, now}}});
  const Tolerance then = rebuilt ? FailureModel(*rebuilt).of_all_partitions(spread) : now;
  return then.improves_on(now, rule) ? then : now;
}

}  // namespace gabion::ring
