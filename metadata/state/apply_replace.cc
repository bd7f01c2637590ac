#include "metadata/state/apply.h"
#include "metadata/state/tiering.h"

namespace gabion::metadata::apply {
namespace {

// Block for block the same bytes: slices, and readers in the middle of them, go on by the lengths.
bool same_lengths(const Manifest& a, const Manifest& b) {
  if (a.blocks_size() != b.blocks_size()) return false;
  for (int i = 0; i < a.blocks_size(); ++i) {
    if (a.blocks(i).length() != b.blocks(i).length()) return false;
  }
  return true;
}

}  // namespace

Result<CommandResult> replace_blocks(Transaction& tx, const Step& step, ReplaceBlocks& command) {
  const ManifestId id = command.manifest();
  Manifest manifest;
  TRY(const bool found, tx.read(Table::manifests, keys::manifest(id), manifest));
  if (!found) return refuse(SOURCE_GONE);
  Manifest& fresh = *command.mutable_blocks();
  if (manifest.contents() != command.contents() || !same_lengths(manifest, fresh)) return refuse(STALE, "contents");
  if (placed_by_dropped_ring(tx, fresh)) return refuse(STALE, "ring");
  TRY(const bool lent, is_lent(tx, id));
  if (lent) return refuse(STALE, "lent");
  if (command.top() != 0) {
    TRY(const std::string_view obstacle, admit_move(tx, step, command, manifest));
    if (!obstacle.empty()) return refuse(STALE, obstacle);
  } else if (manifest.tier() != 0 || fresh.tier() != 0) {
    return refuse(STALE, "tier");
  }

  TRY_OK(doom_blocks(tx, step, id, manifest, {}));
  manifest.mutable_blocks()->Swap(fresh.mutable_blocks());
  manifest.set_data_shards(fresh.data_shards());
  manifest.set_parity_shards(fresh.parity_shards());
  manifest.set_ring_epoch(fresh.ring_epoch());
  manifest.set_tier(fresh.tier());
  if (command.top() != 0) manifest.clear_storage_class();  // what returns is coded as STANDARD
  manifest.set_contents(fresh.tier() != 0 ? command.reservation() : step.made);
  name_contents(tx, id, manifest);
  tx.write(Table::manifests, keys::manifest(id), manifest);
  add_stale_placements(tx, manifest, *command.mutable_intents());
  TRY_OK(add_intents(tx, id, *command.mutable_intents()));
  return CommandResult();
}

// Any wrapping is as good as another, as a manifest's data key never changes.
Result<void> wrap_shared(Transaction& tx, const google::protobuf::RepeatedPtrField<WrappedAnew>& wrapped) {
  for (const WrappedAnew& each : wrapped) {
    Manifest manifest;
    TRY(const bool found, tx.read(Table::manifests, keys::manifest(each.manifest()), manifest));
    if (!found) continue;
    manifest.set_wrapped_key(each.key());
    tx.write(Table::manifests, keys::manifest(each.manifest()), manifest);
  }
  return {};
}

Result<CommandResult> rewrap_keys(Transaction& tx, const Step& step, RewrapKeys& command) {
  for (RewrapKeys::Key& key : *command.mutable_keys()) {
    Manifest manifest;
    TRY(const bool found, tx.read(Table::manifests, keys::manifest(key.manifest()), manifest));
    if (!found || manifest.wrapped_key() != key.from()) continue;
    manifest.mutable_wrapped_key()->swap(*key.mutable_to());
    tx.write(Table::manifests, keys::manifest(key.manifest()), manifest);
  }
  return CommandResult();
}

}  // namespace gabion::metadata::apply
