#include "maintenance/tiering/mover.h"

#include "common/check.h"
#include "common/encoding.h"
#include "maintenance/blocks/block_rewrite.h"
#include "metadata/tiers.h"

namespace gabion::tiering {
namespace {

constexpr std::uint32_t kMovesPerPage = 64;
constexpr std::size_t kMovesAtOnce = 4, kLeavesAtOnce = 4;
constexpr std::size_t kBufferBytes = 48 * MiB;
constexpr Duration kPageTime = std::chrono::seconds(10);  // then restores that were asked for meanwhile get their turn
constexpr WallMicros kSecond = 1'000'000;
constexpr WallMicros kFailureRetryMax = 300 * kSecond, kSharedRetryMax = kSecond * 7 * 24 * 3600;

task<Result<void>> run_lanes(std::size_t count, std::function<task<Result<void>>()> lane) {
  std::vector<task<Result<void>>> lanes;
  lanes.reserve(count);
  for (std::size_t i = 0; i < count; ++i) lanes.push_back(lane());
  const auto results = co_await gather(std::move(lanes));
  for (const Result<void>& result : results) CO_CHECK(result);
  co_return Result<void>();
}

}  // namespace

struct Mover::Page {
  const Tier& tier;
  metadata::GroupId group = 0;
  std::deque<metadata::TierMove> rows;
  TimePoint end;
  Result<void> may_upload;
  bool has_progress = false;
};

struct Mover::Move {
  Page& page;
  metadata::ManifestId top = 0;
  bool to_drives = false;
  std::set<metadata::ManifestId> leaves = {};  // that are left
  bool is_postponed = false;                   // as others refer to some of them
};

Mover::Mover(data::Core& core, RemoteTiers& remotes, Ledger& ledger, std::function<bool()> stopping)
    : core_(core),
      remotes_(remotes),
      ledger_(ledger),
      stopping_(std::move(stopping)),
      buffers_(core.deps.clock, kBufferBytes, std::chrono::hours(2)) {}

task<Result<bool>> Mover::run_once(Context ctx, Tier tier) {
  CO_TRY(const auto groups, co_await core_.deps.metadata.groups(ctx));
  Result<bool> outcome = false;
  bool has_progress = false;
  for (const metadata::GroupId group : groups) {
    if (stopping_()) break;
    metadata::TierRequest request;
    request.set_tier(tier.id());
    request.set_due_until_us(core_.deps.clock.believed());
    request.set_limit(kMovesPerPage);
    const auto due = co_await core_.deps.metadata.tiering(ctx, group, request);
    if (!due) outcome = due.error();
    if (!due || due->moves().empty()) continue;
    const auto may_upload = co_await check_place(ctx, tier);
    Page page{tier, group, {due->moves().begin(), due->moves().end()}, core_.deps.clock.now() + kPageTime, may_upload};
    const auto done = co_await run_lanes(kMovesAtOnce, [&] { return take_moves(ctx, page); });
    if (!done) outcome = done.error();
    has_progress = has_progress || page.has_progress;
  }
  co_return has_progress ? true : outcome;
}

task<Result<void>> Mover::check_place(Context ctx, const Tier& tier) {
  CO_CHECK(co_await ledger_.check_safe(ctx, tier));
  CO_CHECK(co_await ledger_.check_token(ctx, tier));
  co_return Result<void>();
}

task<Result<void>> Mover::take_moves(Context ctx, Page& page) {
  while (!page.rows.empty() && !stopping_() && core_.deps.clock.now() < page.end) {
    metadata::TierMove row = std::move(page.rows.front());
    page.rows.pop_front();
    CO_CHECK(co_await move_manifest(ctx, page, std::move(row)));
  }
  co_return Result<void>();
}

task<Result<void>> Mover::move_manifest(Context ctx, Page& page, metadata::TierMove row) {
  const auto top = co_await core_.deps.metadata.manifest(ctx, page.group, row.manifest());
  Move move{page, row.manifest(), row.home_until_us() > core_.deps.clock.believed()};
  Result<void> moved;
  if (!top) {
    moved = top.error();
  } else if (!move.to_drives && page.tier.recalled()) {
    move.is_postponed = true;
  } else {
    if (top->slices().empty()) move.leaves.insert(move.top);
    for (const metadata::Slice& slice : top->slices()) move.leaves.insert(slice.manifest());
    moved = co_await run_lanes(kLeavesAtOnce, [&] { return take_leaves(ctx, move); });
  }
  if (stopping_()) co_return Result<void>();
  metadata::Command command;
  command.set_group(page.group);
  metadata::SettleMove& settle = *command.mutable_settle_move();
  settle.set_manifest(move.top);
  settle.set_tier(page.tier.id());
  settle.set_home_until_us(row.home_until_us());
  if (!moved) settle.set_problem(moved.error().message);
  if (!moved || move.is_postponed) {
    const WallMicros pause = std::min(kSecond << std::min(row.attempts(), 20U), moved ? kSharedRetryMax : kFailureRetryMax);
    settle.set_due_us(core_.deps.clock.believed() + pause);
  } else if (move.to_drives) {
    settle.set_at_home(true);
    settle.set_due_us(row.home_until_us());
  }
  GABION_CHECK(!moved || move.is_postponed || move.leaves.empty(), "a move is settled only when no leaf is left");
  CO_CHECK(co_await core_.deps.metadata.commit(ctx, std::move(command)));
  page.has_progress = page.has_progress || moved.has_value();
  co_return Result<void>();
}

task<Result<void>> Mover::take_leaves(Context ctx, Move& move) {
  while (!move.leaves.empty() && !stopping_()) {
    const metadata::ManifestId id = move.leaves.extract(move.leaves.begin()).value();
    auto moved = co_await move_leaf(ctx, move, id);
    if (moved) continue;
    if (moved.error().code == Errc::corrupt) core_.damaged_in_tiers.add(id);
    move.leaves.clear();
    co_return moved;
  }
  if (!move.leaves.empty()) move.is_postponed = true;
  co_return Result<void>();
}

task<Result<void>> Mover::move_leaf(Context ctx, Move& move, metadata::ManifestId id) {
  // The pin keeps the old blocks while they are read, and the reservation of the new ones.
  const data::Pins::Pin pin = core_.pins.pin(id);
  CO_TRY(auto manifest, co_await core_.deps.metadata.manifest(ctx, move.page.group, id));
  if (manifest.blocks().empty() || manifest.tier() == (move.to_drives ? 0 : move.page.tier.id())) co_return Result<void>();
  if (core_.deps.keys.is_destroyed(manifest.wrapped_key())) {
    if (move.to_drives) co_return Error(Errc::denied, "the key of an object is destroyed, so it can only be deleted");
    co_return Result<void>();
  }
  CO_TRY(const auto leaf, co_await data::open_manifest(core_, ctx, id, std::move(manifest)));
  auto work = move.to_drives ? download_leaf(ctx, move, leaf) : upload_leaf(ctx, move, leaf);
  co_return co_await std::move(work);
}

task<Result<void>> Mover::upload_leaf(Context ctx, Move& move, std::shared_ptr<data::OpenManifest> leaf) {
  GABION_CHECK(!move.to_drives && leaf->manifest.tier() != move.page.tier.id(), "blocks are uploaded only to where they belong");
  GABION_CHECK(core_.pins.pinned(leaf->id), "the pin keeps the old blocks and the reservation from the collector");
  CO_CHECK(move.page.may_upload);
  metadata::ReplaceBlocks replace;
  replace.set_manifest(leaf->id);
  replace.set_contents(leaf->manifest.contents());
  replace.set_top(move.top);
  metadata::Manifest& fresh = *replace.mutable_blocks();
  fresh.set_tier(move.page.tier.id());
  fresh.set_data_shards(1);
  for (const metadata::Block& old : leaf->manifest.blocks()) {
    metadata::Block& block = *fresh.add_blocks();
    block.set_id(std::string(BlockId::random(core_.deps.rng).raw()));
    block.set_length(old.length());
    block.set_sealed_as(old.sealed_as().empty() ? old.id() : old.sealed_as());
  }
  metadata::Command command;
  command.set_group(move.page.group);
  *command.mutable_reserve_blocks()->mutable_move() = replace;
  CO_TRY(auto result, co_await core_.deps.metadata.commit(ctx, command));
  if (result.outcome() == metadata::APPLIED) {
    replace.set_reservation(result.manifest());
    for (int i = 0; i < fresh.blocks_size(); ++i) {
      metadata::Block& block = *fresh.mutable_blocks(i);
      block.set_id(metadata::reserved_block_id(block.id(), replace.reservation()));
      CO_CHECK(co_await upload(ctx, move.page.tier, leaf, i, block));
    }
    GABION_CHECK(fresh.blocks_size() == leaf->manifest.blocks_size(),
                 "every block is uploaded before the old ones become garbage");
    // The name of the remote may have been given to another server meanwhile.
    CO_CHECK(co_await ledger_.check_token(ctx, move.page.tier));
    has_uploaded_ = true;
    *command.mutable_replace_blocks() = std::move(replace);
    CO_TRY(result, co_await core_.deps.metadata.commit(ctx, std::move(command)));
  }
  if (result.outcome() != metadata::APPLIED) move.is_postponed = true;
  if (result.detail() == "top") move.leaves.clear();
  co_return Result<void>();
}

task<Result<data::MemoryBudget::Lease>> Mover::admit(Context ctx, data::BlockRef block, bool is_coded) {
  if (stopping_()) co_return Error(Errc::cancelled, "the move was interrupted");
  co_await core_.pace.take(block.length);
  const std::size_t bytes = data::MemoryBudget::footprint(data::BlockLayout(block).sealed());
  co_return co_await buffers_.acquire(ctx, is_coded ? 2 * bytes : bytes);
}

task<Result<void>> Mover::upload(Context ctx, const Tier& tier, std::shared_ptr<data::OpenManifest> leaf, int index,
                                 metadata::Block& to) {
  GABION_CHECK(to.id() != leaf->manifest.blocks(index).id(), "an upload has a new id, so it overwrites nothing that is in use");
  CO_TRY(const data::BlockRef block, data::block_ref(leaf->manifest, leaf->id, index));
  CO_TRY(auto lease, co_await admit(ctx, block, false));
  const Buffer sealed = buffers_.allocate(std::move(lease), data::BlockLayout(block).sealed());
  {
    CO_TRY(const auto verified, co_await data::read_sealed_block(core_, ctx, std::move(leaf), block, 0, {}));
    std::byte* at = sealed.data();
    std::size_t left = sealed.size();
    for (const Bytes& piece : verified.pieces) {
      GABION_CHECK(piece.size() <= left, "a verified block has the size of its layout");
      at = std::copy_n(piece.data(), piece.size(), at);
      left -= piece.size();
    }
    GABION_CHECK(left == 0, "only whole blocks are uploaded");
  }
  CO_TRY(const std::uint32_t etag_crc, co_await remotes_.write(ctx, tier, hex_encode(as_bytes(to.id())), Bytes(sealed)));
  to.set_etag_crc(etag_crc);
  co_return Result<void>();
}

task<Result<void>> Mover::download_leaf(Context ctx, Move& move, std::shared_ptr<data::OpenManifest> leaf) {
  GABION_CHECK(move.to_drives && leaf->manifest.tier() != 0, "only blocks at a remote are downloaded");
  GABION_CHECK(core_.pins.pinned(leaf->id), "the pin keeps the remote blocks from the collector");
  CO_CHECK(co_await data::check_free_space(core_, ctx));
  data::BlockRewrite rewrite(core_, *core_.deps.placement.view(), {});
  for (int i = 0; i < leaf->manifest.blocks_size(); ++i) {
    CO_TRY(const data::BlockRef block, data::block_ref(leaf->manifest, leaf->id, i));
    CO_TRY(const auto turn, co_await admit(ctx, block, true));
    CO_CHECK(co_await rewrite.add(ctx, leaf, block));
  }
  co_return co_await rewrite.commit(ctx, move.page.group, *leaf, move.top);
}

}  // namespace gabion::tiering
