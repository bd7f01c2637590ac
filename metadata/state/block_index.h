// The block index (block_index.proto): one row for each block on drives that the group has in a manifest or in its GC queue.
// Transaction::write() of a manifest adds the rows, and they leave with the queue entry. Used as the Transaction is.
#pragma once

#include "metadata/block_index.pb.h"
#include "metadata/state/reads.h"
#include "metadata/state/transaction.h"

namespace gabion::metadata::apply {

// These do nothing below kLevelBlockIndex, or for blocks in a tier.
void index_manifest(Transaction& tx, ManifestId id, const Manifest& manifest);
void index_doomed(Transaction& tx, const Doomed& entry);
// Only for an entry whose contents no manifest of the group has.
void unindex_doomed(Transaction& tx, const Doomed& entry);
void unindex_block(Transaction& tx, ManifestId id, const Block& block);

Result<CommandResult> index_blocks(Transaction& tx, const IndexBlocks& command);
// The first step, for the command that raises the level. That command has called Transaction::prepare_scans().
Result<void> begin_block_index(Transaction& tx);

}  // namespace gabion::metadata::apply

namespace gabion::metadata::reads {

Result<BlockPage> blocks(const State& state, const BlockRequest& request);

}  // namespace gabion::metadata::reads
