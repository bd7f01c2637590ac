#include "maintenance/blocks/block_rewrite.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/data/encode.h"
#include "maintenance/blocks/coding.h"

namespace gabion::gateway::data {

BlockRewrite::BlockRewrite(Core& core, const Placement::View& view, std::string_view storage_class)
    : core_(core), profile_(core.profile(storage_class, view)), mark_(core.write_rings.mark(view.epoch())) {
  manifest_.set_data_shards(profile_.data);
  manifest_.set_parity_shards(profile_.parity);
  manifest_.set_ring_epoch(view.epoch());
}

BlockRewrite::~BlockRewrite() {
  if (kept_) return;
  for (const auto& write : writes_) write->abandon();
}

task<Result<void>> BlockRewrite::add(Context ctx, std::shared_ptr<OpenManifest> open, BlockRef old) {
  BlockRef block = old;
  block.id = core_.new_block_id(profile_);
  block.tier = 0;
  block.profile = profile_;
  block.copies = block.length <= kCopiesMax;
  block.sealed_as = old.sealed_as.value_or(old.id);
  const std::size_t room = BlockLayout(block).buffer_bytes();
  CO_TRY(const Buffer sealed, co_await read_sealed_block_into(core_, ctx, std::move(open), old, room));
  const Executor executor = co_await asio::this_coro::executor;
  auto write = BlockWrite::start(core_, ctx, executor, block, encode_block(core_, block, sealed));
  writes_.push_back(write);
  CO_TRY(const auto missing, co_await write->wait());
  metadata::Block& made = *manifest_.add_blocks();
  made.set_id(std::string(block.id.raw()));
  made.set_length(block.length);
  made.set_copies(block.copies);
  made.set_sealed_as(std::string(old.sealed_as.value_or(old.id).raw()));
  manifest_.set_ring_epoch(std::min(manifest_.ring_epoch(), write->ring_epoch()));
  if (missing.empty()) co_return Result<void>();
  metadata::RepairIntent& intent = intents_.emplace_back();
  intent.set_block(made.id());
  for (const unsigned shard : missing) intent.add_shards(shard);
  co_return Result<void>();
}

task<Result<void>> BlockRewrite::commit(Context ctx, metadata::GroupId group, const OpenManifest& old, metadata::ManifestId top) {
  metadata::Command command;
  command.set_group(group);
  metadata::ReplaceBlocks& replace = *command.mutable_replace_blocks();
  replace.set_manifest(old.id);
  replace.set_contents(old.manifest.contents());
  replace.set_top(top);
  *replace.mutable_blocks() = manifest_;
  for (const metadata::RepairIntent& intent : intents_) *replace.add_intents() = intent;
  const auto result = co_await core_.deps.metadata.commit(ctx, std::move(command));
  kept_ = may_have_committed(result);
  if (!result) co_return result.error();
  if (kept_ || result->outcome() == metadata::SOURCE_GONE) co_return Result<void>();
  // A command that came twice without being recognised is refused the second time: these are the manifest's blocks then.
  const auto now = co_await core_.deps.metadata.manifest(ctx, group, old.id);
  kept_ = !now || (!now->blocks().empty() && now->blocks(0).id() == manifest_.blocks(0).id());
  if (!now) co_return now.error();
  if (!kept_ && result->detail() == "lent") {
    co_return Error(Errc::conflict, "a copy to another range has a lease on the blocks, which ends within about an hour");
  }
  if (!kept_) co_return Error(Errc::conflict, "the manifest or the ring changed during re-encoding");
  co_return Result<void>();
}

task<Result<std::uint64_t>> check_free_space(Core& core, Context ctx, std::size_t enough) {
  const auto view = core.deps.placement.view();
  std::vector<std::pair<std::uint64_t, DriveId>> spare;
  for (std::size_t drive = 0; drive < view->drives.size(); ++drive) {
    if (!view->takes_shards(drive) || view->leaving.contains(view->drives[drive].id)) continue;
    const auto status = co_await view->drives[drive].store->status(ctx);
    if (!status || status->health != chunkserver::DriveHealth::up) continue;  // writes go to the other drives
    const std::uint64_t kept = room_for_uploads(status->total_bytes);
    if (status->total_bytes != 0) spare.emplace_back(std::max(status->available_bytes, kept) - kept, view->drives[drive].id);
  }
  if (spare.empty()) co_return std::uint64_t{0};
  std::ranges::sort(spare, std::greater());
  const auto& [bytes, id] = spare[std::min(enough, spare.size()) - 1];
  if (bytes != 0) co_return bytes;
  co_return Error(Errc::exhausted, fmt::format("drive {} has less than 5% free space", id.to_hex()));
}

}  // namespace gabion::gateway::data
