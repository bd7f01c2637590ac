// Mover works off the queue of one tier: it brings the blocks of each due manifest to where they belong, which is the remote, or
// the drives during a restore. Every step may be repeated, also by two nodes at once. For one executor. What it is given outlives
// it; call close() before destruction.
#pragma once

#include "gateway/data/block_reads.h"
#include "maintenance/tiering/ledger.h"

namespace gabion::tiering {

class Mover {
 public:
  Mover(data::Core& core, RemoteTiers& remotes, Ledger& ledger, std::function<bool()> stopping);
  task<void> close() { return buffers_.close(); }

  // One page of each group. Returns whether anything was due and did not fail.
  task<Result<bool>> run_once(Context ctx, Tier tier);
  // Whether blocks were uploaded since the last call.
  bool take_uploaded() { return std::exchange(has_uploaded_, false); }

 private:
  struct Page;
  struct Move;

  task<Result<void>> check_place(Context ctx, const Tier& tier);
  task<Result<void>> take_moves(Context ctx, Page& page);
  task<Result<void>> move_manifest(Context ctx, Page& page, metadata::TierMove row);
  task<Result<void>> take_leaves(Context ctx, Move& move);
  task<Result<void>> move_leaf(Context ctx, Move& move, metadata::ManifestId id);
  task<Result<void>> upload_leaf(Context ctx, Move& move, std::shared_ptr<data::OpenManifest> leaf);
  task<Result<void>> upload(Context ctx, const Tier& tier, std::shared_ptr<data::OpenManifest> leaf, int index,
                            metadata::Block& to);
  task<Result<void>> download_leaf(Context ctx, Move& move, std::shared_ptr<data::OpenManifest> leaf);
  // Waits for the memory and the bandwidth of one block.
  task<Result<data::MemoryBudget::Lease>> admit(Context ctx, data::BlockRef block, bool is_coded);

  data::Core& core_;
  RemoteTiers& remotes_;
  Ledger& ledger_;
  const std::function<bool()> stopping_;
  data::MemoryBudget buffers_;  // not that of clients, which a remote that hangs would hold
  bool has_uploaded_ = false;
};

}  // namespace gabion::tiering
