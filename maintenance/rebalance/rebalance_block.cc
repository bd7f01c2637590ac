// How the rebalancer settles one block: it brings each shard home, rebuilds what is missing, and removes stray copies.
#include <algorithm>

#include "common/log.h"
#include "common/planted_bugs.h"
#include "maintenance/blocks/block_walk.h"
#include "maintenance/blocks/coding.h"
#include "maintenance/blocks/record_repairs.h"
#include "maintenance/blocks/shard_risk.h"
#include "maintenance/rebalance/rebalance.h"

namespace gabion::gateway::data {
namespace {

constexpr std::uint64_t kRebuiltPerLook = 256 * MiB;  // at a drive's free space

chunkserver::ShardKey key_of(const BlockRef& block, unsigned shard) { return {block.id, static_cast<std::uint8_t>(shard)}; }

Error ring_changed_in_move() { return {Errc::conflict, "the ring changed while a block was moved"}; }

// Of several reasons why a block is not settled, a drive that does not answer says least.
void note_obstacle(std::optional<Error>& obstacle, const Error& error) {
  if (!obstacle || obstacle->code == Errc::unavailable) obstacle = error;
}

}  // namespace

task<Rebalancer::Outcome> Rebalancer::settle(Context ctx, Item item) {
  const auto settled = co_await settle_block(ctx, item);
  if (settled) co_return Outcome::settled;
  if (settled.error().code == Errc::corrupt) {
    LOG(error, "rebalance", "block is beyond repair", field("block", item.block.id.to_hex()),
        field("error", settled.error().message));
    co_return Outcome::lost;
  }
  LOG(debug, "rebalance", "block cannot be moved now", field("block", item.block.id.to_hex()),
      field("error", settled.error().message));
  if (settled.error().code == Errc::exhausted) co_await core_.deps.clock.sleep(options_.poll);  // it may last for days
  co_return settled.error().code == Errc::unavailable ? Outcome::unreachable : Outcome::failed;
}

// False when nothing refers to the block any more.
task<Result<bool>> Rebalancer::settle_block(Context ctx, Item item) {
  const Pins::Pin pin = core_.pins.pin(item.manifest);
  const auto view = core_.deps.placement.view();
  ctx.ring_epoch = view->epoch();
  const BlockLayout layout(item.block);
  std::vector<task<Result<bool>>> looks;
  looks.reserve(layout.shards());
  for (unsigned shard = 0; shard < layout.shards(); ++shard) looks.push_back(at_home(ctx, view, item.block, shard));
  const auto present = co_await gather(std::move(looks));
  std::vector<unsigned> missing, homeless, moved;
  std::optional<Error> obstacle;
  for (unsigned shard = 0; shard < layout.shards(); ++shard) {
    if (present[shard]) {
      if (!*present[shard]) missing.push_back(shard);
      if (!view->former_homes(item.block, shard).empty()) moved.push_back(shard);
      continue;
    }
    const ShardOrigin origin = origin_of(*view, item.block, shard);
    // A job without previous rings is there to check every shard.
    if (origin.moved || view->previous.empty()) note_obstacle(obstacle, present[shard].error());
    const auto home = view->home(item.block, shard);
    if (origin.given_up && home && !view->up(*home)) homeless.push_back(shard);
  }
  if (obstacle && missing.empty() && homeless.empty()) co_return *obstacle;
  if (!obstacle && missing.empty() && moved.empty()) co_return true;
  const MovingBlocks::Slot slot = co_await repairer_.moving().enter(item.block.length);
  const RingsInUse::Mark mark = core_.move_rings.mark(view->epoch());
  if (!core_.deps.placement.current(*view)) co_return ring_changed_in_move();
  CO_TRY(const bool deleted, co_await gone(ctx, item));
  if (deleted) co_return false;
  std::set<unsigned> verified;
  const auto brought = co_await bring_home(ctx, view, item, std::move(missing), verified);
  if (brought && !*brought) co_return false;
  if (!brought) note_obstacle(obstacle, brought.error());
  if (!homeless.empty()) {
    const auto rebuilt = co_await rebuild_elsewhere(ctx, item, std::move(homeless));
    if (!rebuilt) note_obstacle(obstacle, rebuilt.error());
  }
  // The shards of two rings together may crowd a failure domain, so no old copy goes before all have moved.
  if (obstacle) co_return *obstacle;
  for (const unsigned shard : moved) {
    CO_CHECK(co_await remove_strays(ctx, view, item.block, shard, verified.contains(shard)));
  }
  co_return true;
}

task<Result<bool>> Rebalancer::bring_home(Context ctx, std::shared_ptr<const Placement::View> view, Item item,
                                          std::vector<unsigned> shards, std::set<unsigned>& verified) {
  const std::size_t shard_bytes = BlockLayout(item.block).shard_bytes();
  std::optional<Error> obstacle;
  std::vector<unsigned> nowhere;
  for (const unsigned shard : shards) {
    const auto copied = co_await copy_home(ctx, view, item.block, shard);
    if (!copied) {
      note_obstacle(obstacle, copied.error());
    } else if (*copied) {
      verified.insert(shard);
    } else if (const auto room = co_await take_room(ctx, view, *view->home(item.block, shard), shard_bytes); !room) {
      note_obstacle(obstacle, room.error());
    } else {
      nowhere.push_back(shard);
    }
  }
  if (const std::size_t count = nowhere.size(); count != 0) {
    CO_TRY(const bool whole, co_await repairer_.make_whole(ctx, item.group, item.manifest, item.block.id, std::move(nowhere)));
    if (!whole) co_return false;
    rebuilt_blocks_.add();
    moved_shards_.add(count);
    moved_bytes_.add(count * shard_bytes);
    work_.edit()->bytes_moved += count * shard_bytes;
  }
  if (obstacle) co_return *obstacle;
  co_return true;
}

// The intent lets health count the copies that stand in, and makes repair remove them once their homes have the shards.
task<Result<void>> Rebalancer::rebuild_elsewhere(Context ctx, Item item, std::vector<unsigned> shards) {
  metadata::AddRepairs repairs;
  metadata::RepairIntent& intent = *repairs.add_intents();
  intent.set_block(std::string(item.block.id.raw()));
  intent.set_manifest(item.manifest);
  intent.mutable_shards()->Add(shards.begin(), shards.end());
  const auto whole = co_await repairer_.make_whole(ctx, item.group, item.manifest, item.block.id, std::move(shards));
  if (whole) co_return Result<void>();
  CO_CHECK(co_await record_repairs(core_.deps.metadata, [ctx] { return ctx; }, std::move(repairs)));
  co_return whole.error();
}

// A new drive may become as full as the one that it replaces was.
task<Result<void>> Rebalancer::take_room(Context ctx, std::shared_ptr<const Placement::View> view, std::size_t drive,
                                         std::uint64_t bytes) {
  const DriveId id = view->drives[drive].id;
  if (room_[id] < bytes) {
    const bool is_new = !view->previous.empty() && std::ranges::count(view->previous.back()->drives(), id, &ring::Drive::id) == 0;
    CO_TRY(const chunkserver::DriveStatus status, co_await view->drives[drive].store->status(ctx));
    const std::uint64_t kept = room_for_uploads(status.total_bytes);
    if (!is_new && status.total_bytes != 0 && status.available_bytes < kept + bytes) {
      co_return Error(Errc::exhausted, "the drive is nearly full");
    }
    // The other nodes rebuild too.
    room_[id] = std::min(kRebuiltPerLook, (std::max(status.available_bytes, kept) - kept) / view->drives.size());
  }
  room_[id] -= std::min(room_[id], bytes);
  co_return Result<void>();
}

task<Result<bool>> Rebalancer::gone(Context ctx, Item item) {
  const auto manifest = co_await core_.deps.metadata.manifest(ctx, item.group, item.manifest);
  if (!manifest && manifest.error().code == Errc::not_found) co_return true;
  if (!manifest) co_return manifest.error();
  // Or others have taken the block's place.
  co_return std::none_of(manifest->blocks().begin(), manifest->blocks().end(),
                         [&item](const metadata::Block& block) { return block.id() == item.block.id.raw(); });
}

task<Result<bool>> Rebalancer::at_home(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block, unsigned shard) {
  const auto home = view->home(block, shard);
  if (!home || !view->up(*home)) co_return Error(Errc::unavailable, "the target drive of a shard is down");
  const auto info = co_await view->drives[*home].store->stat(ctx, key_of(block, shard));
  if (info) co_return info->length == BlockLayout(block).shard_bytes();
  if (info.error().code == Errc::not_found || info.error().code == Errc::corrupt) co_return false;
  co_return info.error();
}

// False when no former home has it.
task<Result<bool>> Rebalancer::copy_home(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block,
                                         unsigned shard) {
  const auto home = view->home(block, shard);
  const chunkserver::ShardKey key = key_of(block, shard);
  const std::size_t bytes = BlockLayout(block).shard_bytes();
  const Pace::Work work = view->shards_lost(block.id) != 0 ? Pace::Work::urgent : Pace::Work::routine;
  CO_TRY(const auto lease, co_await core_.deps.memory.acquire(ctx, bytes));
  for (const std::size_t from : view->former_homes(block, shard)) {
    if (!view->up(from)) continue;
    const auto found = co_await view->drives[from].store->read(ctx, key, 0, 0);
    if (!found || found->size() != bytes) continue;
    co_await core_.pace.take(bytes, work);
    chunkserver::ShardStore& to = *view->drives[*home].store;
    if (!core_.deps.placement.current(*view)) co_return ring_changed_in_move();
    if (planted(Bug::remove_unverified)) {
      (void)co_await view->drives[from].store->remove(ctx, std::vector<chunkserver::ShardKey>(1, key));
    }
    CO_CHECK(co_await to.put(ctx, key, std::vector<Bytes>(1, *found)));
    CO_TRY(const chunkserver::ShardSum back, co_await to.sum(ctx, key));
    if (back != chunkserver::sum_of(*found)) {
      co_return Error(Errc::unavailable, "a shard reads back differently from what was copied");
    }
    moved_shards_.add();
    moved_bytes_.add(bytes);
    const auto progress = work_.edit();
    progress->bytes_moved += bytes;
    co_return true;
  }
  co_return false;
}

task<Result<bool>> Rebalancer::good_at_home(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block,
                                            unsigned shard) {
  chunkserver::ShardStore& store = *view->drives[*view->home(block, shard)].store;
  const auto read = co_await store.sum(ctx, key_of(block, shard));
  if (read) co_return read->length == BlockLayout(block).shard_bytes();
  if (read.error().code == Errc::not_found || read.error().code == Errc::corrupt) co_return false;
  co_return read.error();
}

// The shard is at home: what former homes still have of it may go, once home was read and is good.
task<Result<void>> Rebalancer::remove_strays(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block,
                                             unsigned shard, bool verified) {
  const chunkserver::ShardKey key = key_of(block, shard);
  for (const std::size_t drive : view->former_homes(block, shard)) {
    if (!view->up(drive)) co_return Error(Errc::unavailable, "the source drive of a shard is down");
    chunkserver::ShardStore& store = *view->drives[drive].store;
    const auto info = co_await store.stat(ctx, key);
    if (!info && info.error().code == Errc::not_found) continue;
    if (!info) co_return info.error();
    if (!verified) {
      CO_TRY(verified, co_await good_at_home(ctx, view, block, shard));
    }
    if (!verified) {
      CO_TRY(verified, co_await copy_home(ctx, view, block, shard));
    }
    if (!verified) co_return Error(Errc::unavailable, "a shard has no valid copy on its target drive or its previous drive");
    // A worker with a newer ring may have moved the shard from its home drive since it was read. That node would report it now.
    CO_TRY(const bool still, co_await at_home(ctx, view, block, shard));
    if (!still || !core_.deps.placement.current(*view)) co_return ring_changed_in_move();
    CO_CHECK(co_await store.remove(ctx, std::vector<chunkserver::ShardKey>(1, key)));
    strays_.add();
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
