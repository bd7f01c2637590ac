#include "gateway/data/shard_presence.h"

#include <algorithm>

namespace gabion::gateway::data {
namespace {

constexpr Duration kPresenceTime = std::chrono::seconds(3);

task<Presence> find_on_drive(const Placement::View& view, Context ctx, std::size_t drive, chunkserver::ShardKey key,
                             std::size_t length, ShardCheck check) {
  if (!view.up(drive)) co_return Presence::unknown;
  const auto judge = [length](const auto& found) {
    if (found) return found->length == length ? Presence::present : Presence::missing;
    return found.error().code == Errc::not_found || found.error().code == Errc::corrupt ? Presence::missing : Presence::unknown;
  };
  chunkserver::ShardStore& store = *view.drives[drive].store;
  if (check == ShardCheck::verified) co_return judge(co_await store.sum(ctx, key));
  co_return judge(co_await store.stat(ctx, key));
}

task<std::optional<std::size_t>> find_holder(const Placement::View& view, Context ctx, BlockRef block, unsigned shard,
                                             ShardCheck check) {
  const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
  const std::size_t length = BlockLayout(block).shard_bytes();
  const auto home = view.home(block, shard);
  if (home && co_await find_on_drive(view, ctx, *home, key, length, check) == Presence::present) co_return home;
  // A copy that was handed off is not the one under suspicion.
  std::vector<task<Presence>> searches;
  searches.reserve(view.drives.size());
  for (std::size_t i = 0; i < view.drives.size(); ++i) {
    searches.push_back(find_on_drive(view, ctx, i, key, length, i == home ? check : ShardCheck::listed));
  }
  const std::vector<Presence> found = co_await gather(std::move(searches));
  const auto at = std::ranges::find(found, Presence::present);
  if (at == found.end()) co_return std::nullopt;
  co_return static_cast<std::size_t>(at - found.begin());
}

}  // namespace

task<std::vector<DriveId>> find_holders(const Placement::View& view, Context ctx, BlockRef block, std::uint64_t suspect) {
  std::vector<task<std::optional<std::size_t>>> searches;
  for (unsigned shard = 0; shard < BlockLayout(block).shards(); ++shard) {
    const ShardCheck check = (suspect >> shard & 1) != 0 ? ShardCheck::verified : ShardCheck::listed;
    searches.push_back(find_holder(view, ctx, block, shard, check));
  }
  std::vector<DriveId> holders;
  for (const auto& drive : co_await gather(std::move(searches))) {
    if (drive) holders.push_back(view.drives[*drive].id);
  }
  co_return holders;
}

task<Presence> find_shard(const Placement::View& view, Context ctx, BlockRef block, unsigned shard, ShardCheck check) {
  const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
  const std::size_t length = BlockLayout(block).shard_bytes();
  Presence at_home = Presence::unknown;
  if (const auto home = view.home(block, shard)) at_home = co_await find_on_drive(view, ctx, *home, key, length, check);
  if (at_home == Presence::present) co_return at_home;
  for (const std::size_t drive : view.former_homes(block, shard)) {
    if (co_await find_on_drive(view, ctx, drive, key, length, check) == Presence::present) co_return Presence::present;
  }
  co_return at_home;
}

task<bool> is_safe_to_share(Core& core, Context ctx, metadata::ManifestId id, const metadata::Manifest& manifest,
                            ShardCheck check) {
  if (manifest.tier() != 0) co_return false;
  for (int i = 0; i < manifest.blocks_size(); ++i) {
    const auto block = block_ref(manifest, id, i);
    if (!block) co_return false;
    const auto view = core.deps.placement.view();
    const BlockLayout layout(*block);
    Context briefly = ctx;
    briefly.deadline = std::min(ctx.deadline, core.deps.clock.now() + kPresenceTime);
    std::vector<task<Presence>> searches;
    searches.reserve(layout.shards());
    for (unsigned shard = 0; shard < layout.shards(); ++shard)
      searches.push_back(find_shard(*view, briefly, *block, shard, check));
    const std::vector<Presence> found = co_await gather(std::move(searches));
    for (unsigned shard = 0; shard < layout.shards(); ++shard) {
      if (found[shard] == Presence::missing) core.repairs.add(*block, shard);
    }
    if (std::ranges::count(found, Presence::present) < std::min(layout.needed() + 1, layout.shards())) co_return false;
  }
  co_return true;
}

}  // namespace gabion::gateway::data
