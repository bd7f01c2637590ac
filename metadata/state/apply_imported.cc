#include "metadata/state/apply_imported.h"

#include <algorithm>

#include "metadata/state/keys.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/tree.h"

namespace gabion::metadata::apply {
namespace {

Refusal loaded_already() { return refuse(STALE, "loaded"); }
Refusal out_of_order() { return refuse(STALE, "order"); }

// `key` is the stored one. A client's write may have the sequence that an original version had, or a smaller one.
Result<Refusal> check_among_versions(Transaction& tx, BucketId bucket, const std::string& key, const Version& version,
                                     const Version& current) {
  if (version.version_id().empty()) {
    TRY(const auto null_version, find_version(tx, bucket, key, {}));
    if (null_version) return loaded_already();
  }
  if (version.sequence() > current.sequence()) {
    const bool was_written_since = current.class_since_us() == 0 && current.modified_us() > version.modified_us();
    return is_disk(bucket) || was_written_since ? out_of_order() : Refusal();
  }
  Version there = current;
  if (version.sequence() != current.sequence()) {
    TRY(const bool found, tx.read(Table::objects, keys::version_row(bucket, key, version.sequence()), there));
    if (!found) return Refusal();
  }
  return there.modified_us() == version.modified_us() ? loaded_already() : out_of_order();
}

Result<Refusal> check_original(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, const Version& version,
                               const Predecessors& before) {
  const bool is_folder = is_disk(bucket) && tree::is_folder(key);
  if (before.current && !is_folder) {
    return check_among_versions(tx, bucket, is_disk(bucket) ? before.walk.key : key, version, *before.current);
  }
  if (!is_disk(bucket)) return Refusal();
  if (before.current && !tree::is_hidden(*before.current)) return loaded_already();
  if (version.entry().superseded_us() != 0) return out_of_order();
  if (version.delete_marker() || (before.current && tree::is_live(*before.current))) return Refusal();
  return Tree(tx, step, bucket).check_names(before.walk, key);
}

std::uint64_t noncurrent_sequence(Transaction& tx, const Predecessors& before) {
  const bool applies = before.imported != nullptr && !is_original(before) && tx.totals().level >= kLevelReplicaHistory;
  return applies ? before.imported->noncurrent_sequence() : 0;
}

}  // namespace

bool has_identity(BucketId bucket, const Version& version) {
  // Far from the top bit, which marks ids.
  constexpr std::uint64_t kSequenceMax = std::uint64_t{1} << 60;
  if (version.sequence() == 0 || version.sequence() > kSequenceMax) return false;
  const std::string& id = version.version_id();
  return id.empty() ? !is_disk(bucket) : id.size() == keys::kVersionIdSize && keys::sequence_of_version(id) == version.sequence();
}

std::uint64_t size_of(const google::protobuf::RepeatedPtrField<PartSpan>& parts) {
  std::uint64_t size = 0;
  for (const PartSpan& part : parts) size += part.size();
  return size;
}

Result<Refusal> check_place(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, const Version& version,
                            const Predecessors& before, const Preconditions& conditions) {
  if (is_original(before)) return check_original(tx, step, bucket, key, version, before);
  if (before.imported != nullptr && before.imported->has_after()) {
    const bool has_version = before.current && !(is_disk(bucket) && tree::is_hidden(*before.current));
    if (before.imported->after() != (has_version ? before.current->sequence() : 0)) return Refusal(refuse(STALE, "after"));
  }
  if (const std::uint64_t sequence = noncurrent_sequence(tx, before); sequence != 0) {
    TRY(const bool is_taken, tx.exists(Table::objects, keys::version_row(bucket, key, sequence)));
    const bool has_gap = !is_taken && !is_disk(bucket) && before.current && sequence < before.current->sequence();
    if (!has_gap) return Refusal(refuse(STALE, "after"));
  }
  if (!is_disk(bucket)) return Refusal();
  return Tree(tx, step, bucket).check_addition(before, key, conditions, version.entry().node());
}

Result<void> place_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, Version& version,
                           const Predecessors& before, const PutObject& put) {
  if (is_disk(bucket)) {
    Tree tree(tx, step, bucket);
    return is_original(before) ? tree.restore(before, key, version) : tree.add_version(before, key, version, put);
  }
  if (is_original(before) && before.current && version.sequence() < before.current->sequence()) {
    return add_older_version(tx, step, bucket, key, version);
  }
  if (const std::uint64_t sequence = noncurrent_sequence(tx, before); sequence != 0) {
    version.set_sequence(sequence);
    version.set_version_id(keys::version_id(sequence));
    return add_older_version(tx, step, bucket, key, version);
  }
  const bool is_new_replica = before.imported != nullptr && !is_original(before) && version.source().replica();
  if (is_new_replica && tx.totals().level >= kLevelReplicaHistory) tx.totals().sequence += kSequencesBelowReplica;
  TRY_OK(add_version(tx, step, bucket, key, version, before));
  return version.delete_marker() && before.imported != nullptr ? note_deletion(tx, bucket, key) : Result<void>();
}

void set_times(const Step& step, const Imported* imported, const Version* current, Version& version) {
  if (imported == nullptr || version.modified_us() == 0) {
    // Clocks may be set back; what clients see of a key must not be. Another server's clock does not count.
    const WallMicros latest = current == nullptr ? 0 : current->has_source() ? current->class_since_us() : current->modified_us();
    version.set_modified_us(std::max(step.time_us, latest));
    version.clear_posted_us();
  }
  version.set_class_since_us(imported == nullptr ? 0 : step.time_us);
  if (imported == nullptr) version.clear_source();
}

void take_sequence_after(Transaction& tx, const Version& version) {
  tx.totals().sequence = std::max(tx.totals().sequence + 1, version.sequence());
}

}  // namespace gabion::metadata::apply
