#include "metadata/state/block_index.h"

#include <algorithm>

namespace gabion::metadata::apply {
namespace {

constexpr std::uint32_t kIndexedAtOnce = 1000;  // rows read or written, which take a few milliseconds

ManifestId former_manifest(const Doomed& entry) { return entry.pinned_as() != 0 ? entry.pinned_as() : entry.manifest(); }

template <class Holder>
void add_block_rows(Transaction& tx, ManifestId id, const Holder& holder) {
  if (tx.totals().level < kLevelBlockIndex || holder.tier() != 0) return;
  for (const Block& block : holder.blocks()) {
    std::string code;
    if (tx.totals().level >= kLevelIndexedScrub) {
      code = {static_cast<char>(holder.data_shards()), static_cast<char>(holder.parity_shards()),
              static_cast<char>(block.copies())};
    }
    if (BlockId::from_raw(block.id())) tx.put(Table::other, keys::indexed_block(block.id(), id), std::move(code));
  }
}

// Returns the number of blocks.
Result<int> index_stored_row(Transaction& tx, bool in_queue, ManifestId id, std::string_view row) {
  const auto size = static_cast<int>(row.size());
  if (in_queue) {
    Doomed entry;
    if (!entry.ParseFromArray(row.data(), size)) return Error(Errc::corrupt, "an entry of the GC queue is damaged");
    index_doomed(tx, entry);
    return entry.blocks_size();
  }
  Manifest manifest;
  if (!manifest.ParseFromArray(row.data(), size)) return Error(Errc::corrupt, "a manifest is damaged");
  index_manifest(tx, id, manifest);
  return manifest.blocks_size();
}

// Continues in the manifests or in the queue, and returns whether that has ended. It skips what the group has made since the
// pass began, so that clients cannot outrun it.
Result<bool> index_stored_rows(Transaction& tx, BlockIndexState::Pass& pass, std::int64_t& budget) {
  const auto row_of = pass.in_queue() ? keys::doomed : keys::manifest;
  const ManifestId first_new = manifest_id(tx.range()->group, pass.began());
  const ManifestId past_new = manifest_id(tx.range()->group + 1, 0);
  TRY(const auto rows, tx.scan_unchanged(pass.in_queue() ? Table::other : Table::manifests, row_of(pass.next()),
                                         pass.in_queue() ? keys::successor(keys::all_doomed()) : std::string()));
  const std::size_t key_size = row_of(0).size();
  while (rows->valid()) {
    if (rows->key().size() != key_size) return Error(Errc::corrupt, "the key of a manifest or of a GC entry is damaged");
    const ManifestId id = load_be64(rows->key().data() + key_size - sizeof id);
    if (id >= first_new && id < past_new) {
      rows->seek(row_of(past_new));
      continue;
    }
    pass.set_next(id);
    if (budget <= 0) return false;
    TRY(const int blocks, index_stored_row(tx, pass.in_queue(), id, rows->value()));
    budget -= std::max(blocks, 1);
    rows->next();
  }
  TRY_OK(rows->status());
  return true;
}

// The queue comes second: it has the manifests that were deleted before the pass reached them.
Result<bool> continue_pass(Transaction& tx, BlockIndexState::Pass& pass, std::int64_t budget) {
  TRY(const bool ended, index_stored_rows(tx, pass, budget));
  if (!ended || pass.in_queue()) return ended;
  pass.set_in_queue(true);
  pass.clear_next();
  return index_stored_rows(tx, pass, budget);
}

// A row that cannot be read stops this replica's pass, and is named in `detail`. To fail instead would stop the replica at every
// replay of the command. Replicas may then differ in their index, on which no other command depends.
Result<CommandResult> advance_block_index(Transaction& tx, std::uint64_t epoch, std::uint64_t job, std::int64_t budget) {
  BlockIndexState state;
  TRY_OK(tx.read(Table::other, keys::block_index_state(), state));
  const bool is_done = state.has_epoch() && state.epoch() >= epoch && state.job() >= job;
  if (is_done && state.pass().problem().empty()) return CommandResult();
  const bool begins = !state.has_pass() || state.pass().epoch() < epoch || state.pass().job() < job;
  BlockIndexState::Pass& pass = *state.mutable_pass();
  if (begins) {
    // It also serves every earlier request.
    pass.set_epoch(std::max({epoch, pass.epoch(), state.epoch()}));
    pass.set_job(std::max({job, pass.job(), state.job()}));
    pass.clear_in_queue();
    pass.clear_next();
    pass.set_began(tx.totals().index + tx.skipped() + 1);
  }
  const Result<bool> ended = continue_pass(tx, pass, budget);
  CommandResult result;
  if (!ended) result.set_detail(ended.error().message);
  if (tx.totals().level >= kLevelIndexedScrub) pass.set_problem(result.detail());
  result.set_more(!ended || !*ended);
  if (!result.more()) {
    state.set_epoch(pass.epoch());
    state.set_job(pass.job());
    state.clear_pass();
  }
  tx.write(Table::other, keys::block_index_state(), state);
  return result;
}

}  // namespace

void index_manifest(Transaction& tx, ManifestId id, const Manifest& manifest) { add_block_rows(tx, id, manifest); }

void index_doomed(Transaction& tx, const Doomed& entry) { add_block_rows(tx, former_manifest(entry), entry); }

void unindex_doomed(Transaction& tx, const Doomed& entry) {
  if (entry.tier() != 0) return;
  for (const Block& block : entry.blocks()) unindex_block(tx, former_manifest(entry), block);
}

void unindex_block(Transaction& tx, ManifestId id, const Block& block) {
  if (tx.totals().level >= kLevelBlockIndex) tx.erase(Table::other, keys::indexed_block(block.id(), id));
}

Result<CommandResult> index_blocks(Transaction& tx, const IndexBlocks& command) {
  TRY_OK(tx.prepare_scans());
  const std::uint32_t limit = command.limit() == 0 ? kIndexedAtOnce : std::min(command.limit(), kIndexedAtOnce);
  return advance_block_index(tx, command.epoch(), tx.totals().level >= kLevelIndexedScrub ? command.job() : 0, limit);
}

Result<void> begin_block_index(Transaction& tx) {
  TRY_OK(advance_block_index(tx, 0, 0, kIndexedAtOnce));
  return {};
}

}  // namespace gabion::metadata::apply
