#include <algorithm>

#include "metadata/state/block_index.h"

namespace gabion::metadata::reads {
namespace {

constexpr std::uint32_t kIndexRowsPerPage = 4096;
constexpr std::size_t kIndexCodeSize = 3;
constexpr std::size_t kIndexRowSize = 1 + sizeof(BlockId) + sizeof(ManifestId);

Error damaged_block_index() { return {Errc::corrupt, "the block index is damaged"}; }

std::string first_index_row(std::uint64_t prefix) {
  std::string row = keys::all_indexed_blocks();
  append_be64(row, prefix);
  return row;
}

Result<BlockIndexState> read_index_state(const KvStore& store) {
  TRY(const Row row, store.get(Table::other, keys::block_index_state(), ReadMode::wait));
  BlockIndexState state;
  if (row && !state.ParseFromString(*row)) return damaged_block_index();
  return state;
}

Result<ManifestId> newest_own_manifest(const KvStore& store, GroupId group) {
  TRY(const Row row, store.get(Table::other, keys::totals(), ReadMode::wait));
  TRY(const Totals totals, decode_totals(row.value_or("")));
  TRY(const Row skipped, store.get(Table::other, keys::skipped(), ReadMode::wait));
  return manifest_id(group, totals.index + (skipped && skipped->size() == sizeof totals.index ? load_be64(skipped->data()) : 0));
}

// Adds nothing for a block that is in the GC queue.
Result<void> describe_block(const KvStore& store, ManifestId id, std::string_view block, BlockPage& page) {
  const auto whole = manifest(store, id, ReadMode::wait);
  if (!whole) return whole.error().code == Errc::not_found ? Result<void>() : whole.error();
  const auto found = std::ranges::find(whole->blocks(), block, &Block::id);
  if (found == whole->blocks().end() || whole->tier() != 0) return {};
  BlockPage::Described& described = *page.add_blocks();
  described.set_manifest(id);
  described.set_ordinal(static_cast<std::uint32_t>(found - whole->blocks().begin()));
  Manifest& excerpt = *described.mutable_excerpt();
  excerpt.set_size(whole->size());
  excerpt.set_data_shards(whole->data_shards());
  excerpt.set_parity_shards(whole->parity_shards());
  *excerpt.add_blocks() = *found;
  return {};
}

Result<void> read_index_rows(const KvStore& store, const BlockRequest& request, BlockPage& page) {
  const auto& bounds = request.ranges();
  const auto rows = store.iterate(Table::other, keys::successor(first_index_row(*bounds.rbegin())));
  rows->seek(std::max(request.from(), first_index_row(bounds[0])));
  int range = 0;
  for (std::uint32_t seen = 0, taken = 0; rows->valid(); ++seen) {
    const std::string_view row = rows->key();
    if (row.size() != kIndexRowSize) return damaged_block_index();
    if (seen == kIndexRowsPerPage || taken == request.limit()) {
      page.set_next(std::string(row));
      break;
    }
    const std::string_view block = row.substr(1, sizeof(BlockId));
    const std::uint64_t prefix = load_be64(block.data());
    while (prefix > bounds[range + 1]) range += 2;  // the iterator ends with the last range
    if (prefix < bounds[range]) {
      rows->seek(first_index_row(bounds[range]));
      continue;
    }
    if (const ManifestId id = load_be64(block.data() + block.size()); id > request.after_manifest()) {
      ++taken;
      if (request.describe()) {
        TRY_OK(describe_block(store, id, block, page));
      } else {
        page.add_ids(std::string(block));
        page.mutable_codes()->append(rows->value()).resize(kIndexCodeSize * static_cast<std::size_t>(page.ids_size()));
      }
    }
    rows->next();
  }
  return rows->status();
}

}  // namespace

Result<BlockPage> blocks(const State& state, const BlockRequest& request) {
  if (request.ranges_size() % 2 != 0 || !std::ranges::is_sorted(request.ranges())) {
    return Error(Errc::invalid, "the ranges of block ids are not ascending pairs");
  }
  if (request.limit() == 0) return Error(Errc::invalid, "a read of the block index has no limit");
  const auto store = state.store.snapshot();
  BlockPage page;
  TRY(const BlockIndexState index, read_index_state(*store));
  page.set_problem(index.pass().problem());
  if (!index.has_epoch() || index.epoch() < request.epoch()) return page;
  page.set_usable(true);
  TRY(const ManifestId newest, newest_own_manifest(*store, state.range.group));
  page.set_newest_manifest(newest);
  if (!request.ranges().empty()) TRY_OK(read_index_rows(*store, request, page));
  return page;
}

}  // namespace gabion::metadata::reads
