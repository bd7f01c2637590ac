// Blocks that are stored once for all objects of a tenant that have them: see KeepBlock in records.proto. Three kinds of rows:
// which manifest has the block of a fingerprint, what is kept for writes that go on, and what each domain has and saves.
#include "metadata/state/apply.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/tiering.h"

namespace gabion::metadata::apply {
namespace {

constexpr std::uint32_t kWritesEndedAtOnce = 10'000;

// There is such a block, and it does not wait for a repair: nobody knows whether that will succeed, so another one is stored.
Result<bool> is_sound(Transaction& tx, ManifestId id) {
  if (id == 0 || tx.totals().repairs == 0) return id != 0;
  Manifest manifest;
  TRY(const bool found, tx.read(Table::manifests, keys::manifest(id), manifest));
  if (!found) return Error(Errc::corrupt, fmt::format("manifest {} has a fingerprint and does not exist", id));
  for (const Block& block : manifest.blocks()) {
    TRY(const bool waits, tx.exists(Table::other, keys::repair(block.id())));
    if (waits) return false;
  }
  return true;
}

// 0: there is none.
Result<ManifestId> find_block(Transaction& tx, std::string_view fingerprint) {
  std::string row;
  TRY(const bool found, tx.get(Table::other, keys::block_of(fingerprint), row));
  if (!found) return ManifestId{0};
  if (row.size() != sizeof(ManifestId)) return Error(Errc::corrupt, "the place of a deduplicated block is damaged");
  return load_le<ManifestId>(row.data());
}

void set_block(Transaction& tx, std::string_view fingerprint, ManifestId id) {
  std::string row(sizeof id, '\0');
  store_le(row.data(), id);
  tx.put(Table::other, keys::block_of(fingerprint), std::move(row));
}

// What came with the command is what the manifest has: so it was this command, perhaps the first time that it came.
Result<bool> brought_along(Transaction& tx, ManifestId id, const KeepBlock& command) {
  if (!command.has_manifest()) return false;
  Manifest manifest;
  TRY_OK(tx.read(Table::manifests, keys::manifest(id), manifest));
  if (command.manifest().blocks_size() == 0) return manifest.inline_data() == command.manifest().inline_data();
  return manifest.blocks_size() == 1 && manifest.blocks(0).id() == command.manifest().blocks(0).id();
}

Result<CommandResult> answer(Transaction& tx, ManifestId id, const KeepBlock& command) {
  CommandResult result;
  TRY(const bool own, brought_along(tx, id, command));
  result.set_manifest(id);
  result.set_known(!own);
  return result;
}

struct Kept {
  std::string row;
  KeptBlock block;
};

// Rows are in the order of their writes, and of places within those: the last one of a write tells whether it goes on.
Result<std::vector<Kept>> find_kept(Transaction& tx, const EndWrite& command) {
  std::vector<Kept> found;
  std::vector<Kept> of_write;
  const auto write_of = [](const Kept& kept) {
    return std::string_view(kept.row).substr(0, kept.row.size() - sizeof(std::uint32_t));
  };
  const auto take = [&] {
    const bool over = !of_write.empty() && (!command.write().empty() || of_write.back().block.time_us() < command.before_us());
    if (over) std::move(of_write.begin(), of_write.end(), std::back_inserter(found));
    of_write.clear();
  };
  TRY(const auto rows, tx.scan_queue(Table::other, keys::kept_blocks(command.write())));
  for (; rows->valid() && found.size() <= command.limit(); rows->next()) {
    Kept kept{std::string(rows->key()), {}};
    if (!kept.block.ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "the record of a pinned block is damaged");
    }
    if (!of_write.empty() && write_of(of_write.front()) != write_of(kept)) take();
    of_write.push_back(std::move(kept));
  }
  TRY_OK(rows->status());
  if (found.size() <= command.limit()) take();
  return found;
}

Result<void> count_savings(Transaction& tx, std::string row, const std::string& domain, std::int64_t stored, std::int64_t saved) {
  DeduplicatedBytes bytes;
  TRY_OK(tx.read(Table::other, row, bytes));
  bytes.set_domain(domain);
  bytes.set_stored(bytes.stored() + static_cast<std::uint64_t>(stored));
  bytes.set_saved(bytes.saved() + static_cast<std::uint64_t>(saved));
  if (bytes.stored() == 0 && bytes.saved() == 0) tx.erase(Table::other, std::move(row));
  else tx.write(Table::other, std::move(row), bytes);
  return {};
}

Result<void> count_compressed(Transaction& tx, const Manifest& manifest, std::int64_t sign) {
  if (manifest.stored_size() == 0) return {};
  const auto stored = static_cast<std::int64_t>(manifest.stored_size());
  const auto saved = static_cast<std::int64_t>(manifest.size() - manifest.stored_size());
  return count_savings(tx, keys::compressed(manifest.compressed_for()), manifest.compressed_for(), sign * stored, sign * saved);
}

}  // namespace

Result<void> count_in_domain(Transaction& tx, const std::string& domain, std::int64_t stored, std::int64_t saved) {
  return count_savings(tx, keys::deduplicated(domain), domain, stored, saved);
}

Result<void> enter_domain(Transaction& tx, ManifestId id, const Manifest& manifest) {
  TRY_OK(count_compressed(tx, manifest, 1));
  TRY_OK(count_tiered(tx, manifest, 1));
  if (manifest.fingerprint().empty()) return {};
  TRY(const ManifestId known, find_block(tx, manifest.fingerprint()));
  TRY(const bool sound, is_sound(tx, known));
  if (!sound) set_block(tx, manifest.fingerprint(), id);
  count_for_domain(tx, id, manifest);
  return count_in_domain(tx, manifest.domain(), static_cast<std::int64_t>(manifest.size()), 0);
}

Result<void> leave_domain(Transaction& tx, ManifestId id, const Manifest& manifest) {
  TRY_OK(count_compressed(tx, manifest, -1));
  TRY_OK(count_tiered(tx, manifest, -1));
  if (manifest.fingerprint().empty()) return {};
  TRY(const ManifestId known, find_block(tx, manifest.fingerprint()));
  if (known == id) tx.erase(Table::other, keys::block_of(manifest.fingerprint()));
  tx.erase(Table::other, keys::references(id));
  return count_in_domain(tx, manifest.domain(), -static_cast<std::int64_t>(manifest.size()), 0);
}

Result<CommandResult> keep_block(Transaction& tx, const Step& step, KeepBlock& command) {
  TRY(const bool in_bucket, takes_bucket(tx, command.bucket()));
  if (!in_bucket) return refuse(NO_SUCH_BUCKET);
  KeptBlock kept;
  std::string row = keys::kept_block(command.write(), command.place());
  TRY(const bool again, tx.read(Table::other, row, kept));
  const ManifestId damaged = command.has_manifest() && tx.totals().level >= kLevelRights ? command.instead_of() : 0;
  if (again && kept.manifest() != damaged) return answer(tx, kept.manifest(), command);
  TRY(ManifestId id, find_block(tx, command.fingerprint()));
  TRY(const bool sound, is_sound(tx, id == damaged ? 0 : id));
  if (!sound && !command.has_manifest()) return CommandResult();
  if (!sound && placed_by_dropped_ring(tx, command.manifest())) return refuse(STALE, "ring");
  if (sound) {
    TRY_OK(add_reference(tx, id));
  } else {
    TRY(const bool fenced, is_fenced(tx, command.manifest().wrapped_key()));
    if (fenced) return refuse(STALE, "key");
    id = step.made;
    Manifest& manifest = *command.mutable_manifest();
    manifest.set_fingerprint(command.fingerprint());
    manifest.set_domain(command.domain());
    TRY_OK(enter_domain(tx, id, manifest));
    if (damaged != 0) set_block(tx, command.fingerprint(), id);
    tx.write(Table::manifests, keys::manifest(id), manifest);
    add_stale_placements(tx, manifest, *command.mutable_intents());
    TRY_OK(add_intents(tx, id, *command.mutable_intents()));
  }
  if (again) TRY_OK(drop_reference(tx, step, damaged));
  kept.set_manifest(id);
  kept.set_length(command.length());
  kept.set_time_us(step.time_us);
  tx.write(Table::other, std::move(row), kept);
  return answer(tx, id, command);
}

Result<CommandResult> end_write(Transaction& tx, const Step& step, EndWrite& command) {
  command.set_limit(std::clamp(command.limit(), 1u, kWritesEndedAtOnce));
  TRY(auto kept, find_kept(tx, command));
  CommandResult result;
  result.set_more(kept.size() > command.limit());
  if (result.more()) kept.resize(command.limit());
  for (Kept& each : kept) {
    tx.erase(Table::other, std::move(each.row));
    TRY_OK(drop_reference(tx, step, each.block.manifest()));
  }
  return result;
}

// By the command as well: the manifest may come back from another group, and go again before this is done.
void set_slices_aside(Transaction& tx, const Step& step, ManifestId manifest,
                      const google::protobuf::RepeatedPtrField<Slice>& slices) {
  for (int first = 0; first < slices.size(); first += kSlicesAtOnce) {
    Manifest piece;
    for (int i = first; i < std::min(first + kSlicesAtOnce, slices.size()); ++i) *piece.add_slices() = slices[i];
    tx.write(Table::other, keys::slices_aside(step.index, manifest, static_cast<std::uint32_t>(first)), piece);
  }
}

Result<CommandResult> drop_slices(Transaction& tx, const Step& step, DropSlices& command) {
  Manifest piece;
  std::string row;
  CommandResult result;
  {
    TRY(const auto rows, tx.scan_queue(Table::other, keys::all_slices_aside()));
    TRY_OK(rows->status());
    if (!rows->valid()) return result;
    row = rows->key();
    if (!piece.ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "the record of slices that are to be dropped is damaged");
    }
    rows->next();
    result.set_more(rows->valid());
  }
  tx.erase(Table::other, std::move(row));
  for (const Slice& slice : piece.slices()) TRY_OK(drop_reference(tx, step, slice.manifest()));
  return result;
}

Result<bool> has_kept_blocks(Transaction& tx, const Manifest& manifest) {
  std::uint32_t place = 0;
  for (const Slice& slice : manifest.slices()) {
    KeptBlock kept;
    TRY(const bool found, tx.read(Table::other, keys::kept_block(manifest.write(), place++), kept));
    if (!found || kept.manifest() != slice.manifest() || kept.length() != slice.length()) return false;
  }
  return true;
}

void take_kept_blocks(Transaction& tx, Manifest& manifest) {
  for (int place = 0; place < manifest.slices_size(); ++place) {
    tx.erase(Table::other, keys::kept_block(manifest.write(), static_cast<std::uint32_t>(place)));
  }
  manifest.clear_write();
}

}  // namespace gabion::metadata::apply
