#include "maintenance/blocks/shard_risk.h"

#include <algorithm>

namespace gabion::gateway::data {

ShardOrigin origin_of(const Placement::View& view, const BlockRef& block, unsigned shard) {
  ShardOrigin origin;
  const auto home = view.home(block, shard);
  for (const auto& before : view.previous) {
    const auto row = before->row(before->partition_of(block.id), block.profile.total());
    if (shard >= row.size()) continue;
    const DriveId& id = before->drives()[row[shard]].id;
    if (home && view.drives[*home].id == id) continue;
    const auto former = view.find(id);
    origin.moved = true;
    origin.given_up |= !former;
    origin.reachable |= former && view.up(*former);
  }
  return origin;
}

std::optional<unsigned> spare_shards(const Placement::View& view, const BlockRef& block) {
  unsigned lost = 0, down = 0;
  for (unsigned shard = 0, shards = BlockLayout(block.profile, 1, block.copies).shards(); shard < shards; ++shard) {
    const ShardOrigin origin = origin_of(view, block, shard);
    const auto home = view.home(block, shard);
    if (origin.moved) {
      lost += origin.given_up || !origin.reachable ? 1 : 0;
    } else {
      down += home && view.up(*home) ? 0 : 1;
    }
  }
  if (lost == 0) return std::nullopt;
  return block.profile.parity - std::min<unsigned>(block.profile.parity, lost + down);
}

bool has_wait_ended(const Placement::View& before, const Placement::View& now) {
  if (&before == &now) return false;
  for (std::size_t i = 0; i < before.drives.size(); ++i) {
    if (before.up(i)) continue;
    if (const auto drive = now.find(before.drives[i].id); drive && now.up(*drive)) return true;
  }
  return before.awaits_nodes && !now.awaits_nodes;
}

}  // namespace gabion::gateway::data
