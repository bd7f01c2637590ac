// How the versions of a key are stored. The current one is in the key's first row, so that who asks for no version finds it as
// in a bucket that keeps none. Each other one has a row of its own behind that, the newest first. The id of a version has the
// sequence number of the entry that made it, which names its row. The null version has no id; where it is not the current one, a
// row in `other` tells its sequence.
// All that is stored of objects comes through add_version(), and goes through remove_version() or as what add_version() replaces.
#include "metadata/state/apply.h"
#include "metadata/state/apply_imported.h"
#include "metadata/state/counts.h"
#include "metadata/state/expiry.h"
#include "metadata/state/tree.h"

namespace gabion::metadata::apply {
namespace {

std::string encode_sequence(std::uint64_t sequence) {
  std::string out;
  append_be64(out, sequence);
  return out;
}

std::string row_of(BucketId bucket, std::string_view key, const StoredVersion& stored) {
  return stored.current ? keys::object_row(bucket, key) : keys::version_row(bucket, key, stored.version.sequence());
}

void journal(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, JournalKind kind,
             const Version& version) {
  tx.write(Table::journal, keys::journal(bucket, tx.totals().sequence), journal_entry(tx, step, key, kind, version));
}

// The current version is to be one of the others.
void set_aside(Transaction& tx, BucketId bucket, const std::string& key, Version version) {
  version.clear_delete_at_us();
  version.clear_sweep_at_us();
  tx.write(Table::objects, keys::version_row(bucket, key, version.sequence()), version);
  if (version.version_id().empty()) {
    tx.put(Table::other, keys::null_version(bucket, key), encode_sequence(version.sequence()));
  }
}

void erase_row(Transaction& tx, BucketId bucket, const std::string& key, const StoredVersion& stored) {
  tx.erase(Table::objects, row_of(bucket, key, stored));
  if (!stored.current && stored.version.version_id().empty()) tx.erase(Table::other, keys::null_version(bucket, key));
}

// It has no row any more: what it counted for goes.
Result<void> forget(Transaction& tx, const Step& step, const Version& version) {
  --tx.totals().objects;
  return version.manifest() == 0 ? Result<void>() : drop_reference(tx, step, version.manifest());
}

// The null version where it is not the current one.
Result<std::optional<Version>> null_version_aside(Transaction& tx, BucketId bucket, const std::string& key) {
  std::string sequence;
  TRY(const bool there, tx.get(Table::other, keys::null_version(bucket, key), sequence));
  if (!there) return std::optional<Version>();
  Version version;
  TRY(const bool found, tx.read(Table::objects, keys::version_row(bucket, key, load_be64(sequence.data())), version));
  if (!found) return Error(Errc::corrupt, "a null version is noted and does not exist");
  return std::optional(std::move(version));
}

Result<std::optional<StoredVersion>> find_stored(Transaction& tx, BucketId bucket, const std::string& key,
                                                 const std::string& id) {
  TRY(auto current, current_version(tx, bucket, key));
  if (current && current->version_id() == id) return std::optional(StoredVersion{*std::move(current), true});
  std::optional<Version> found;
  if (id.empty()) {
    TRY(found, null_version_aside(tx, bucket, key));
  } else if (id.size() == keys::kVersionIdSize) {
    Version version;
    TRY(const bool there, tx.read(Table::objects, keys::version_row(bucket, key, keys::sequence_of_version(id)), version));
    if (there && version.version_id() == id) found = std::move(version);
  }
  if (!found) return std::optional<StoredVersion>();
  return std::optional(StoredVersion{*std::move(found), false});
}

}  // namespace

JournalEntry journal_entry(Transaction& tx, const Step& step, const std::string& key, JournalKind kind, const Version& version) {
  JournalEntry entry;
  entry.set_sequence(tx.totals().sequence);
  entry.set_time_us(step.time_us);
  entry.set_kind(kind);
  entry.set_key(key);
  entry.set_size(version.size());
  entry.set_etag(version.etag());
  entry.set_etag_parts(version.etag_parts());
  if (!version.version_id().empty()) entry.set_version_id(version.version_id());
  tx.totals().order = std::max(tx.totals().order + 1, step.time_us);
  entry.set_order(tx.totals().order);
  if (!version.storage_class().empty()) entry.set_storage_class(version.storage_class());
  if (step.origin->ByteSizeLong() != 0) *entry.mutable_origin() = *step.origin;
  return entry;
}

Result<std::optional<Version>> current_version(Transaction& tx, BucketId bucket, std::string_view key) {
  Version version;
  TRY(const bool found, tx.read(Table::objects, keys::object_row(bucket, key), version));
  if (!found) return std::optional<Version>();
  return std::optional<Version>(std::move(version));
}

Result<std::optional<StoredVersion>> find_version(Transaction& tx, BucketId bucket, const std::string& key,
                                                  const std::string& id) {
  if (!is_disk(bucket)) return find_stored(tx, bucket, key, id);
  TRY(tree::Walk walk, Tree::walk(tx, bucket, key));
  if (walk.key.empty() || id.empty()) return std::optional<StoredVersion>();
  TRY(auto found, find_stored(tx, bucket, walk.key, id));
  if (found) found->walk = std::move(walk);
  return found;
}

Result<std::optional<StoredVersion>> find_current(Transaction& tx, BucketId bucket, const std::string& key) {
  TRY(Predecessors found, find_predecessors(tx, bucket, key, VERSIONING_ENABLED));
  if (!found.current) return std::optional<StoredVersion>();
  return std::optional(StoredVersion{*std::move(found.current), true, std::move(found.walk)});
}

Result<Predecessors> find_predecessors(Transaction& tx, BucketId bucket, const std::string& key, Versioning versioning) {
  Predecessors before;
  if (is_disk(bucket)) {
    before.versioning = VERSIONING_ENABLED;
    TRY(before.walk, Tree::walk(tx, bucket, key));
    if (before.walk.key.empty()) return before;
    TRY(before.current, current_version(tx, bucket, before.walk.key));
    return before;
  }
  before.versioning = versioning;
  TRY(before.current, current_version(tx, bucket, key));
  if (!before.current) return before;
  const bool is_null = before.current->version_id().empty();
  // A gateway may not have heard yet that the bucket keeps versions.
  const bool kept = !is_null || before.current->delete_marker();
  if (versioning == VERSIONING_NEVER && kept) before.versioning = VERSIONING_SUSPENDED;
  if (before.versioning == VERSIONING_ENABLED) return before;
  before.replaces_current = is_null;
  if (!is_null) {
    TRY(before.null_version, null_version_aside(tx, bucket, key));
  }
  return before;
}

Result<void> add_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, Version& version,
                         const Predecessors& before) {
  if (is_original(before)) {
    take_sequence_after(tx, version);
  } else {
    version.set_sequence(++tx.totals().sequence);
    if (before.versioning != VERSIONING_ENABLED) version.clear_version_id();
    else version.set_version_id(keys::version_id(version.sequence()));
  }
  set_times(step, before.imported, before.current ? &*before.current : nullptr, version);
  if (before.current) unindex_expiry(tx, bucket, key, *before.current);
  index_expiry(tx, step, bucket, key, version);
  TRY_OK(count_change(tx, bucket, key, before.current ? &*before.current : nullptr, &version));
  if (before.current && !before.replaces_current) set_aside(tx, bucket, key, *before.current);
  tx.write(Table::objects, keys::object_row(bucket, key), version);
  journal(tx, step, bucket, key, JOURNAL_PUT, version);
  ++tx.totals().objects;
  TRY_OK(count_version(tx, bucket, version));
  if (before.null_version) erase_row(tx, bucket, key, {*before.null_version, false});
  const Version* replaced = before.replaced();
  if (replaced == nullptr) return {};
  TRY_OK(discount_version(tx, step, bucket, *replaced));
  return forget(tx, step, *replaced);
}

Result<void> add_older_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, Version& version) {
  take_sequence_after(tx, version);
  set_times(step, &Imported::default_instance(), nullptr, version);
  set_aside(tx, bucket, key, version);
  JournalEntry entry = journal_entry(tx, step, key, JOURNAL_PUT, version);
  entry.set_internal(true);
  tx.write(Table::journal, keys::journal(bucket, entry.sequence()), entry);
  ++tx.totals().objects;
  return count_version(tx, bucket, version);
}

void write_version(Transaction& tx, BucketId bucket, const std::string& key, const StoredVersion& stored) {
  tx.write(Table::objects, row_of(bucket, is_disk(bucket) ? stored.walk.key : key, stored), stored.version);
}

void note_change(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, const Version& version) {
  if (step.origin->cause() == CAUSE_PLAIN) return;
  ++tx.totals().sequence;
  journal(tx, step, bucket, key, JOURNAL_CHANGE, version);
}

Result<void> delete_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key,
                            const StoredVersion& stored, const std::optional<Version>& next) {
  ++tx.totals().sequence;
  journal(tx, step, bucket, key, JOURNAL_DELETE, stored.version);
  TRY_OK(discount_version(tx, step, bucket, stored.version));
  if (stored.current) TRY_OK(count_change(tx, bucket, key, &stored.version, next ? &*next : nullptr));
  TRY_OK(remove_version(tx, step, bucket, key, stored));
  if (!next) return {};
  erase_row(tx, bucket, key, {*next, false});
  write_version(tx, bucket, key, {*next, true});
  return {};
}

Result<void> remove_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key,
                            const StoredVersion& stored) {
  erase_row(tx, bucket, key, stored);
  unindex_expiry(tx, bucket, key, stored.version);
  return forget(tx, step, stored.version);
}

}  // namespace gabion::metadata::apply
