// How a version comes into another storage class: see TransitionVersion. Its bytes were coded anew, and take
// the place of the old ones only if it still is the version that was judged, with the bytes that were read.
#include <optional>
#include <utility>

#include "metadata/state/apply.h"
#include "metadata/state/tiering.h"

namespace gabion::metadata::apply {
namespace {

Result<void> take_bytes(Transaction& tx, const Step& step, TransitionVersion& command) {
  tx.write(Table::manifests, keys::manifest(step.made), command.bytes());
  TRY_OK(enter_domain(tx, step.made, command.bytes()));
  add_stale_placements(tx, command.bytes(), *command.mutable_intents());
  return add_intents(tx, step.made, *command.mutable_intents());
}

// Which slices, from the first up to the second, are these bytes of a manifest; nullopt: none are exactly that.
std::optional<std::pair<int, int>> slices_at(const Manifest& manifest, std::uint64_t offset, std::uint64_t size) {
  std::optional<int> first;
  std::uint64_t at = 0;
  for (int i = 0; i < manifest.slices_size() && at < offset + size; ++i) {
    if (at == offset && !first) first = i;
    at += manifest.slices(i).length();
    if (first && at == offset + size) return std::pair(*first, i + 1);
  }
  return std::nullopt;
}

// All bytes at once.
Result<void> replace_whole(Transaction& tx, const Step& step, TransitionVersion& command, Version& version, Manifest& old) {
  command.mutable_bytes()->mutable_parts()->Swap(old.mutable_parts());
  TRY_OK(take_bytes(tx, step, command));
  const ManifestId replaced = version.manifest();
  version.set_manifest(step.made);
  return drop_reference(tx, step, replaced);
}

// With the manifest that this command makes in place of slices [first, last).
void exchange_slices(Manifest& manifest, std::pair<int, int> replaced, const Step& step, std::uint64_t size) {
  const Manifest before = manifest;
  manifest.clear_slices();
  for (int i = 0; i < before.slices_size(); ++i) {
    if (i == replaced.first) {
      Slice& slice = *manifest.add_slices();
      slice.set_manifest(step.made);
      slice.set_length(size);
    }
    if (i < replaced.first || i >= replaced.second) *manifest.add_slices() = before.slices(i);
  }
}

// The next of what is too large to come at once. False, and nothing has changed: the bytes are not where it was thought.
Result<bool> replace_piece(Transaction& tx, const Step& step, TransitionVersion& command, Version& version, Manifest& manifest) {
  const std::uint64_t coded = manifest.storage_class() == command.storage_class() ? manifest.coded() : 0;
  const std::uint64_t size = command.bytes().size();
  const auto replaced = slices_at(manifest, command.offset(), size);
  if (command.offset() != coded || !replaced) return false;
  TRY(const bool shared, is_shared(tx, version.manifest()));
  TRY_OK(take_bytes(tx, step, command));
  const Manifest before = manifest;
  exchange_slices(manifest, *replaced, step, size);
  manifest.set_storage_class(command.storage_class());
  manifest.set_coded(coded + size);
  const ManifestId old = version.manifest();
  // Copies keep the old one, also those that other groups have or that are under way: an id always means the same slices.
  version.set_manifest(step.made | kSecondManifest);
  if (!shared) tx.erase(Table::manifests, keys::manifest(old));
  tx.write(Table::manifests, keys::manifest(version.manifest()), manifest);
  for (int i = 0; i < before.slices_size(); ++i) {
    const bool goes = i >= replaced->first && i < replaced->second;
    const ManifestId slice = before.slices(i).manifest();
    if (goes && !shared) TRY_OK(drop_reference(tx, step, slice));
    if (!goes && shared) TRY_OK(add_reference(tx, slice));
  }
  if (shared) TRY_OK(drop_reference(tx, step, old));
  return true;
}

// What it costs counts by the old class until now, and by the new one from now on.
Result<void> change_class(Transaction& tx, const Step& step, const TransitionVersion& command, Version& version) {
  TRY_OK(discount_version(tx, step, command.bucket(), version));
  version.set_storage_class(command.storage_class());
  version.set_tier(command.tier());
  if (command.tier() == 0) version.clear_restored_until_us();
  const WallMicros made = version.has_source() ? 0 : version.modified_us();  // another server's clock does not count
  version.set_class_since_us(std::max({step.time_us, made, version.class_since_us()}));
  return count_version(tx, command.bucket(), version);
}

}  // namespace

Result<CommandResult> transition_version(Transaction& tx, const Step& step, TransitionVersion& command) {
  TRY(const bool in_bucket, takes_bucket(tx, command.bucket()));
  if (!in_bucket) return refuse(NO_SUCH_BUCKET);
  TRY(auto found, find_version(tx, command.bucket(), command.key(), command.version_id()));
  if (!found) return refuse(NO_SUCH_VERSION);
  Version& version = found->version;
  const bool is_it = version.sequence() == command.sequence() && version.manifest() == command.manifest();
  if (!is_it || version.delete_marker()) return refuse(STALE, "version");
  if (placed_by_dropped_ring(tx, command.bytes())) return refuse(STALE, "ring");
  // No lifecycle rule leads to STANDARD: these bytes come from a backup, for blocks that are lost.
  const bool is_repair = command.storage_class().empty() && !command.has_tier() && command.offset() == 0 &&
                         command.bytes().size() == version.size();
  if (is_repair) {
    TRY_OK(count_tiered(tx, version, -1));
    version.clear_tier();
  } else if (version.tier() != 0 && command.tier() == 0) {
    TRY(const bool is_away, has_tier_blocks(tx, version.manifest()));
    if (is_away || !command.has_tier()) return refuse(STALE, "tier");
  }

  Manifest manifest;
  if (version.manifest() != 0) {
    TRY(const bool there, tx.read(Table::manifests, keys::manifest(version.manifest()), manifest));
    if (!there) return Error(Errc::corrupt, "a version refers to a manifest that does not exist");
  }
  const std::uint64_t end = command.offset() + command.bytes().size();
  const bool brings_bytes = version.size() != 0 && !command.has_tier();
  if (brings_bytes && command.offset() == 0 && end == version.size()) {
    TRY_OK(replace_whole(tx, step, command, version, manifest));
  } else if (brings_bytes) {
    TRY(const bool fits, replace_piece(tx, step, command, version, manifest));
    if (!fits) return refuse(STALE, "slices");
  }
  const bool done = command.has_tier() || end == version.size();
  if (done) TRY_OK(change_class(tx, step, command, version));
  write_version(tx, command.bucket(), command.key(), *found);
  if (done) note_change(tx, step, command.bucket(), command.key(), version);
  CommandResult result;
  result.mutable_version()->Swap(&version);
  return result;
}

}  // namespace gabion::metadata::apply
