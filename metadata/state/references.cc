#include <algorithm>
#include <unordered_set>

#include "metadata/state/apply.h"
#include "metadata/state/block_index.h"
#include "metadata/state/sharing.h"

namespace gabion::metadata::apply {
namespace {

// How often a manifest is referred to. One that is deduplicated has its domain and its size here as well, so that its references
// are counted with what they save and nobody has to read the manifest for it.
struct References {
  std::uint64_t count = 1;
  std::uint64_t size = 0;
  std::string domain;  // empty: it is not deduplicated
};

// Row: the count, and of what is deduplicated the size and the domain behind it. A manifest without a row has one reference.
Result<References> references_of(Transaction& tx, ManifestId manifest) {
  constexpr std::size_t kNumber = sizeof(std::uint64_t);
  References out;
  std::string row;
  TRY(const bool found, tx.get(Table::other, keys::references(manifest), row));
  if (!found) return out;
  if (row.size() != kNumber && row.size() <= 2 * kNumber) return Error(Errc::corrupt, "a reference count is damaged");
  out.count = load_le<std::uint64_t>(row.data());
  if (row.size() == kNumber) return out;
  out.size = load_le<std::uint64_t>(row.data() + kNumber);
  out.domain = row.substr(2 * kNumber);
  return out;
}

void set_references(Transaction& tx, ManifestId manifest, const References& to) {
  if (to.count == 1 && to.domain.empty()) {
    tx.erase(Table::other, keys::references(manifest));
    return;
  }
  std::string row(sizeof to.count, '\0');
  store_le(row.data(), to.count);
  if (!to.domain.empty()) {
    row.resize(2 * sizeof to.count);
    store_le(row.data() + sizeof to.count, to.size);
    row += to.domain;
  }
  tx.put(Table::other, keys::references(manifest), std::move(row));
}

Result<void> forget_repair(Transaction& tx, const std::string& block) {
  if (tx.totals().repairs == 0) return {};
  std::string row = keys::repair(block);
  TRY(const bool found, tx.exists(Table::other, row));
  if (!found) return {};
  tx.erase(Table::other, std::move(row));
  --tx.totals().repairs;
  return {};
}

// The block stays, in the manifest that this command made.
Result<void> pass_repair_on(Transaction& tx, const Step& step, const std::string& block) {
  RepairIntent intent;
  std::string row = keys::repair(block);
  TRY(const bool found, tx.read(Table::other, row, intent));
  if (!found) return {};
  intent.set_manifest(step.made);
  tx.write(Table::other, std::move(row), intent);
  return {};
}

// Inline bytes go with the manifest; blocks wait for the collector; slices give their references back.
Result<void> remove_manifest(Transaction& tx, const Step& step, ManifestId id) {
  Manifest manifest;
  TRY(const bool found, tx.read(Table::manifests, keys::manifest(id), manifest));
  if (!found) return Error(Errc::corrupt, fmt::format("manifest {} is referred to and does not exist", id));
  tx.erase(Table::manifests, keys::manifest(id));
  // A command that came twice without being recognised replaces what it made itself: the blocks are those of the new
  // manifest, and must not be collected with the old one.
  Manifest made;
  if (manifest.blocks_size() != 0) TRY_OK(tx.read(Table::manifests, keys::manifest(step.made), made));
  std::unordered_set<std::string_view> live;
  for (const Block& block : made.blocks()) live.insert(block.id());
  TRY_OK(doom_blocks(tx, step, id, manifest, live));
  TRY_OK(leave_domain(tx, id, manifest));
  if (tx.slices_dropped() + manifest.slices_size() > kSlicesAtOnce) {
    set_slices_aside(tx, step, id, manifest.slices());
    return {};
  }
  tx.slices_dropped() += manifest.slices_size();
  // Slices refer to leaves only, so this goes one level deep.
  for (const Slice& slice : manifest.slices()) TRY_OK(drop_reference(tx, step, slice.manifest()));
  return {};
}

}  // namespace

void name_contents(Transaction& tx, ManifestId id, const Manifest& manifest) {
  if (manifest.contents() == 0) return;
  std::string row(8, '\0');
  store_le(row.data(), id);
  tx.put(Table::other, keys::contents(manifest.contents()), std::move(row));
}

Result<bool> contents_live(Transaction& tx, ManifestId name) {
  Manifest manifest;
  TRY(const bool found, tx.read(Table::manifests, keys::manifest(name), manifest));
  if (found && manifest.contents() == 0) return true;
  return tx.exists(Table::other, keys::contents(name));
}

Result<void> doom_blocks(Transaction& tx, const Step& step, ManifestId id, Manifest& manifest,
                         const std::unordered_set<std::string_view>& live) {
  if (manifest.contents() != 0) tx.erase(Table::other, keys::contents(manifest.contents()));
  Doomed doomed;
  for (Block& block : *manifest.mutable_blocks()) {
    if (live.contains(block.id())) {
      TRY_OK(pass_repair_on(tx, step, block.id()));
      unindex_block(tx, id, block);
      continue;
    }
    TRY_OK(forget_repair(tx, block.id()));
    doomed.add_blocks()->Swap(&block);
  }
  if (doomed.blocks_size() == 0) return {};
  doomed.set_manifest(contents_of(id, manifest));
  if (doomed.manifest() != id) doomed.set_pinned_as(id);
  doomed.set_doomed_us(step.time_us);
  doomed.set_tier(manifest.tier());
  doomed.set_data_shards(manifest.data_shards());
  doomed.set_parity_shards(manifest.parity_shards());
  if (!manifest.storage_class().empty()) doomed.set_storage_class(manifest.storage_class());
  std::string row = keys::doomed(doomed.manifest());
  TRY(const bool again, tx.exists(Table::other, row));  // it had come back meanwhile
  if (!again) ++tx.totals().doomed;
  tx.write(Table::other, std::move(row), doomed);
  return order_after_fence(tx, doomed);
}

void count_for_domain(Transaction& tx, ManifestId id, const Manifest& manifest) {
  set_references(tx, id, {1, manifest.size(), manifest.domain()});
}

Result<void> add_reference(Transaction& tx, ManifestId manifest) {
  TRY(References known, references_of(tx, manifest));
  ++known.count;
  set_references(tx, manifest, known);
  if (known.domain.empty()) return {};
  return count_in_domain(tx, known.domain, 0, static_cast<std::int64_t>(known.size));
}

Result<void> drop_reference(Transaction& tx, const Step& step, ManifestId manifest) {
  TRY(References known, references_of(tx, manifest));
  if (known.count == 1) return remove_manifest(tx, step, manifest);
  --known.count;
  set_references(tx, manifest, known);
  if (known.domain.empty()) return {};
  return count_in_domain(tx, known.domain, 0, -static_cast<std::int64_t>(known.size));
}

Result<std::uint64_t> count_references(Transaction& tx, ManifestId manifest) {
  TRY(const References known, references_of(tx, manifest));
  return known.count;
}

Result<bool> is_shared(Transaction& tx, ManifestId manifest) {
  TRY(const References known, references_of(tx, manifest));
  return known.count > 1;
}

Result<void> take_slices(Transaction& tx, const Step& step, ManifestId id, const Manifest& manifest) {
  TRY(const bool shared, is_shared(tx, id));
  if (!shared) {
    tx.erase(Table::manifests, keys::manifest(id));
    return {};
  }
  for (const Slice& slice : manifest.slices()) TRY_OK(add_reference(tx, slice.manifest()));
  return drop_reference(tx, step, id);
}

Result<void> add_intent(Transaction& tx, const RepairIntent& intent) {
  RepairIntent stored;
  std::string row = keys::repair(intent.block());
  TRY(const bool found, tx.read(Table::other, row, stored));
  if (!found) ++tx.totals().repairs;
  stored.set_block(intent.block());
  stored.set_manifest(intent.manifest());
  stored.mutable_shards()->MergeFrom(intent.shards());
  std::sort(stored.mutable_shards()->begin(), stored.mutable_shards()->end());
  const auto last = std::unique(stored.mutable_shards()->begin(), stored.mutable_shards()->end());
  stored.mutable_shards()->erase(last, stored.mutable_shards()->end());
  tx.write(Table::other, std::move(row), stored);
  return {};
}

}  // namespace gabion::metadata::apply
