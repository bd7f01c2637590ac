// Usage: rows by bucket and writer, changed by the same commands that store and remove versions and parts. See stored_usage.h for
// what they have. Exact whatever the clocks say: a version is removed no earlier than it was stored.
#include <algorithm>
#include <map>

#include "metadata/state/apply.h"
#include "metadata/state/stored_usage.h"
#include "metadata/state/tiering.h"

namespace gabion::metadata::apply {
namespace {

// How long the meter may take to fetch what a deleted bucket has cost.
constexpr WallMicros kKeptMicros = 62ull * 24 * 3600 * 1'000'000;
constexpr std::size_t kExpiredAtOnce = 4;  // buckets, with each that is deleted

// What counts of a version or a part.
struct Stored {
  std::uint64_t bytes = 0;
  WallMicros since = 0;
  bool is_part = false;
};
Stored stored(const Version& version) {
  // The time of a foreign original may be in the future.
  if (version.has_source()) return {version.size(), version.class_since_us(), false};
  return {version.size(), std::max(version.modified_us(), version.class_since_us()), false};
}
Stored stored(const Part& part) { return {part.size(), part.modified_us(), true}; }

void add(StoredUsage& usage, const Version& attributes, const Stored& added) {
  usage.owner = attributes.owner();
  usage.latest = std::max(usage.latest, added.since);
  StoredClass& in = usage.of(attributes.storage_class());
  in.bytes += added.bytes;
  in.begun += ByteMicros{added.bytes} * added.since;
  (added.is_part ? in.upload_bytes : in.objects) += added.is_part ? added.bytes : 1;
}

void take_out(StoredUsage& usage, const Version& attributes, const Stored& gone) {
  StoredClass& in = usage.of(attributes.storage_class());
  in.bytes -= gone.bytes;
  in.begun -= ByteMicros{gone.bytes} * gone.since;
  (gone.is_part ? in.upload_bytes : in.objects) -= gone.is_part ? gone.bytes : 1;
}

void end(StoredUsage& usage, const Version& attributes, const Stored& gone, WallMicros now) {
  take_out(usage, attributes, gone);
  const WallMicros ended = std::max(now, gone.since);
  usage.latest = std::max(usage.latest, ended);
  usage.of(attributes.storage_class()).ended += ByteMicros{gone.bytes} * (ended - gone.since);
}

bool is_empty(const StoredClass& stored) { return stored.bytes == 0 && stored.objects == 0 && stored.ended == 0; }

template <class Edit>
Result<void> edit(Transaction& tx, BucketId bucket, const std::string& writer, Edit edit_usage) {
  std::string row = keys::usage(bucket, writer);
  std::string value;
  StoredUsage usage;
  TRY(const bool found, tx.get(Table::other, row, value));
  if (found) {
    TRY(usage, decode_usage(value));
  }
  edit_usage(usage);
  std::erase_if(usage.classes, is_empty);
  if (usage.classes.empty()) tx.erase(Table::other, std::move(row));
  else tx.put(Table::other, std::move(row), encode_usage(usage));
  return {};
}

// The rows whose keys begin with `prefix`.
Result<std::vector<std::pair<std::string, std::string>>> rows_of(Transaction& tx, const std::string& prefix) {
  std::vector<std::pair<std::string, std::string>> out;
  TRY(const auto rows, tx.scan(Table::other, prefix));
  for (; rows->valid(); rows->next()) out.emplace_back(rows->key(), rows->value());
  TRY_OK(rows->status());
  return out;
}

}  // namespace

Result<void> count_version(Transaction& tx, BucketId bucket, const Version& version) {
  if (version.delete_marker()) return {};
  TRY_OK(count_tiered(tx, version, 1));
  return edit(tx, bucket, version.writer(), [&](StoredUsage& usage) { add(usage, version, stored(version)); });
}

Result<void> discount_version(Transaction& tx, const Step& step, BucketId bucket, const Version& version) {
  if (version.delete_marker()) return {};
  TRY_OK(count_tiered(tx, version, -1));
  return edit(tx, bucket, version.writer(), [&](StoredUsage& usage) { end(usage, version, stored(version), step.time_us); });
}

Result<void> disown_version(Transaction& tx, BucketId bucket, const Version& version) {
  if (version.delete_marker()) return {};
  TRY_OK(count_tiered(tx, version, -1));
  return edit(tx, bucket, version.writer(), [&](StoredUsage& usage) { take_out(usage, version, stored(version)); });
}

Result<void> count_part(Transaction& tx, BucketId bucket, const Upload& upload, const Part& part) {
  const Version& attributes = upload.attributes();
  return edit(tx, bucket, attributes.writer(), [&](StoredUsage& usage) { add(usage, attributes, stored(part)); });
}

Result<void> discount_part(Transaction& tx, const Step& step, BucketId bucket, const Upload& upload, const Part& part) {
  const Version& attributes = upload.attributes();
  return edit(tx, bucket, attributes.writer(),
              [&](StoredUsage& usage) { end(usage, attributes, stored(part), step.time_us); });
}

Result<void> discount_parts(Transaction& tx, const Step& step, BucketId bucket, const WholeUpload& whole) {
  if (whole.parts.empty()) return {};
  const Version& attributes = whole.stored.upload.attributes();
  return edit(tx, bucket, attributes.writer(), [&](StoredUsage& usage) {
    for (const Part& part : whole.parts) end(usage, attributes, stored(part), step.time_us);
  });
}

Result<void> disown_parts(Transaction& tx, BucketId bucket, const WholeUpload& whole) {
  if (whole.parts.empty()) return {};
  const Version& attributes = whole.stored.upload.attributes();
  return edit(tx, bucket, attributes.writer(), [&](StoredUsage& usage) {
    for (const Part& part : whole.parts) take_out(usage, attributes, stored(part));
  });
}

Result<std::vector<std::string>> find_expired_usage(Transaction& tx, const Step& step) {
  std::vector<std::pair<std::string, BucketId>> expired;
  TRY(const auto ended, tx.scan_queue(Table::other, keys::all_ended_usage()));
  for (; ended->valid() && expired.size() < kExpiredAtOnce; ended->next()) {
    const keys::EndedUsage entry = keys::parse_ended_usage(ended->key());
    if (entry.deleted + kKeptMicros > step.time_us) break;
    expired.emplace_back(ended->key(), entry.bucket);
  }
  TRY_OK(ended->status());
  std::vector<std::string> out;
  for (auto& [row, bucket] : expired) {
    TRY(auto rows, rows_of(tx, keys::usage_of(bucket)));
    for (auto& [key, value] : rows) out.push_back(std::move(key));
    out.push_back(std::move(row));
  }
  return out;
}

void retire_usage(Transaction& tx, const Step& step, BucketId bucket, std::vector<std::string> expired) {
  for (std::string& row : expired) tx.erase(Table::other, std::move(row));
  tx.put(Table::other, keys::ended_usage(step.time_us, bucket), {});
}

// What was removed before the split counts in the parent alone. A bucket that is the child's as a whole is so with its past: the
// parent gives up its rows.
Result<void> leave_past_to_parent(Transaction& tx, std::string_view at) {
  if (at.size() <= keys::kBucketSize) return {};
  TRY(auto rows, rows_of(tx, keys::usage_of(load_be64(at.data()))));
  for (auto& [key, value] : rows) {
    TRY(StoredUsage usage, decode_usage(value));
    for (StoredClass& stored : usage.classes) stored.ended = 0;
    tx.put(Table::other, std::move(key), encode_usage(usage));
  }
  return {};
}

}  // namespace gabion::metadata::apply
