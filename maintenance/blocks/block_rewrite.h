// BlockRewrite stores the sealed bytes of a manifest as new blocks on the drives, and then has the metadata replace the old
// blocks by them. The new ones are erased again unless that may have happened. For one task; `core` outlives it.
#pragma once

#include "gateway/data/block_reads.h"
#include "gateway/data/block_write.h"

namespace gabion::gateway::data {

class BlockRewrite {
 public:
  BlockRewrite(Core& core, const Placement::View& view, std::string_view storage_class);
  ~BlockRewrite();

  // For each block, in order.
  task<Result<void>> add(Context ctx, std::shared_ptr<OpenManifest> open, BlockRef old);
  // Also succeeds if the manifest was deleted. `top`: see ReplaceBlocks.
  task<Result<void>> commit(Context ctx, metadata::GroupId group, const OpenManifest& old, metadata::ManifestId top = 0);
  bool is_kept() const { return kept_; }

 private:
  Core& core_;
  const erasure::Profile profile_;
  const RingsInUse::Mark mark_;
  metadata::Manifest manifest_;
  std::vector<metadata::RepairIntent> intents_;
  std::vector<std::shared_ptr<BlockWrite>> writes_;
  bool kept_ = false;
};

// How many bytes background work may add to each of the `enough` working drives with the most room, by default to all.
// exhausted: none, as it leaves room_for_uploads().
task<Result<std::uint64_t>> check_free_space(Core& core, Context ctx, std::size_t enough = SIZE_MAX);

}  // namespace gabion::gateway::data
