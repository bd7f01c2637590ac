// Appending to an object: the new bytes become a manifest of their own, and the object's is made of slices of
// what there was and of them. So what an append costs does not depend on the size of the object, but for its
// list of slices.
#include "metadata/state/apply.h"

namespace gabion::metadata::apply {
namespace {

constexpr int kPiecesMax = 10'000;  // as many parts as an upload may have

void add_slice(Manifest& whole, ManifestId manifest, std::uint64_t length) {
  Slice& slice = *whole.add_slices();
  slice.set_manifest(manifest);
  slice.set_length(length);
  whole.set_size(whole.size() + length);
}

// What there is of the object, as slices. `whole` has its manifest.
Result<void> take_over(Transaction& tx, ManifestId id, Manifest& whole) {
  if (whole.slices_size() == 0) {
    Manifest slices;
    slices.mutable_parts()->Swap(whole.mutable_parts());
    add_slice(slices, id, whole.size());
    whole.Swap(&slices);
    return add_reference(tx, id);  // the version that goes gives its own back
  }
  TRY(const bool shared, is_shared(tx, id));
  if (!shared) {
    // It is about to go with the version that has it. Its references become those of the new one, all at once.
    tx.write(Table::manifests, keys::manifest(id), Manifest());
    return {};
  }
  for (const Slice& slice : whole.slices()) TRY_OK(add_reference(tx, slice.manifest()));
  return {};
}

// Objects of uploads in parts have one more.
void add_part(Manifest& whole, Manifest& added) {
  if (whole.parts_size() == 0) return;
  PartSpan part;
  if (added.parts_size() != 0) part = added.parts(0);
  part.set_number(whole.parts(whole.parts_size() - 1).number() + 1);
  part.set_size(added.size());
  *whole.add_parts() = std::move(part);
}

bool is_full(const Manifest& whole) {
  const bool last_number = whole.parts_size() != 0 && whole.parts(whole.parts_size() - 1).number() >= kPiecesMax;
  return last_number || whole.slices_size() >= kPiecesMax;
}

}  // namespace

Result<CommandResult> append_object(Transaction& tx, const Step& step, PutObject& command, const Predecessors& before) {
  const Version* old = before.visible();
  if (old == nullptr || old->size() != command.append_at()) return refuse(CANNOT_APPEND, "OFFSET");
  if (!before.replaces_current) return refuse(CANNOT_APPEND, "VERSIONS");
  if (old->has_link()) return refuse(CANNOT_APPEND, "LINK");
  Manifest whole;
  if (old->manifest() != 0) {
    TRY(const bool found, tx.read(Table::manifests, keys::manifest(old->manifest()), whole));
    if (!found) return Error(Errc::corrupt, "an object refers to a manifest that does not exist");
  }
  if (is_full(whole)) return refuse(CANNOT_APPEND, "PARTS");

  Version version = *old;
  version.set_size(old->size() + command.manifest().size());
  version.set_etag(command.version().etag());
  version.set_etag_parts(command.version().etag_parts());
  version.clear_checksum();
  if (command.version().has_checksum()) *version.mutable_checksum() = command.version().checksum();
  version.set_manifest(step.made);
  if (old->manifest() != 0) {
    TRY_OK(take_over(tx, old->manifest(), whole));
    add_part(whole, *command.mutable_manifest());
    add_slice(whole, step.made, command.manifest().size());
    version.set_manifest(step.made | kSecondManifest);
    tx.write(Table::manifests, keys::manifest(version.manifest()), whole);
  }
  command.mutable_manifest()->clear_parts();
  TRY_OK(add_manifest(tx, step, command));
  TRY_OK(add_version(tx, step, command.bucket(), command.key(), version, before));
  CommandResult result;
  result.mutable_version()->Swap(&version);
  return result;
}

}  // namespace gabion::metadata::apply
