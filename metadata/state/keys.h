// The rows of the state: how every kind of record is named in the store. Pure.
//
// Objects: bucket id (big-endian) | object key | 0x00 for the current version, so that a listing is one scan. The others
// follow it as ... | 0x00 | inverted sequence, the newest first. Object keys contain no 0x00. All that depends on how a
// bucket's names map to rows goes through object_row() .. key_of_row(): a disk has stored keys in
// place of object keys (tree_rows.h).
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "metadata/metadata.h"

namespace gabion::metadata::keys {

inline constexpr std::size_t kBucketSize = 8;
inline constexpr std::size_t kVersionIdSize = 8;  // that of the null version is empty

// The id of a version is its sequence, big-endian, with the first bit set: clients are to see that one encrypted, and those
// without it, of before that was done, as they always did (common/crypto/opaque_ids.h).
std::string version_id(std::uint64_t sequence);
// Of an id of kVersionIdSize.
std::uint64_t sequence_of_version(std::string_view id);

std::string object_row(BucketId bucket, std::string_view key);
// Of a version that is not the current one.
std::string version_row(BucketId bucket, std::string_view key, std::uint64_t sequence);
// The first row that a key greater than `key` can have: past all versions of `key`.
std::string row_after_object(BucketId bucket, std::string_view key);
// Where keys that are not less than `key` start.
std::string rows_from(BucketId bucket, std::string_view key);
// The key that a row of the objects table belongs to, and whether it is its current version.
struct RowKey {
  std::string_view key;
  bool current = false;
};
inline RowKey key_of_row(std::string_view row) {
  const std::string_view rest = row.substr(kBucketSize);
  const auto* end = static_cast<const char*>(std::memchr(rest.data(), 0, rest.size()));
  const auto length = static_cast<std::size_t>(end == nullptr ? rest.size() : end - rest.data());
  return {rest.substr(0, length), length + 1 == rest.size()};
}

// The first text that is greater than every one that begins with `prefix`; empty when there is none.
std::string successor(std::string_view prefix);

std::string manifest(ManifestId id);                               // table manifests
std::string journal(BucketId bucket, std::uint64_t sequence);      // table journal

// Table other, by first byte.
std::string totals();
std::string bucket_by_name(std::string_view name);
std::string bucket_by_id(BucketId id);
std::string owned_bucket(std::string_view owner, std::string_view name);
std::string owned_buckets(std::string_view owner);                // prefix
std::string null_version(BucketId bucket, std::string_view key);  // its sequence, where it is not the current one
std::string cluster_state();
std::string contents(ManifestId name);                           // whose contents they are, unless it is the id of the manifest
std::string doomed(ManifestId manifest);
std::string references(ManifestId manifest);
std::string repair(std::string_view block);
std::string upload(BucketId bucket, std::string_view key, std::string_view id);
std::string uploads_of(BucketId bucket, std::string_view key);     // prefix of all uploads of this key
std::string pending_key(BucketId bucket, std::string_view key);    // what all uploads of this key share
std::string upload_order(BucketId bucket, std::string_view key, WallMicros initiated, std::string_view id);
std::string uploads_in_order(BucketId bucket, std::string_view key_prefix);  // prefix of upload_order()
std::string uploads_after_key(BucketId bucket, std::string_view key);
std::string part(std::uint64_t upload_number, std::uint32_t number);
std::string parts(std::uint64_t upload_number);                    // prefix
std::string completed(BucketId bucket, std::string_view key, std::string_view upload_id);
std::string completed_order(std::uint64_t index);
std::string record_feed();
std::string record_revision(std::string_view key);
std::string record(std::uint64_t revision, std::string_view key);
std::uint64_t revision_in_row(std::string_view record_row);
std::string remembered(std::string_view command_id);
std::string remembered_place(std::uint64_t place);
// The prefix of everything of one kind.
std::string own_range();
std::string trimming();
std::string access(BucketId bucket);
std::string document(BucketId bucket, DocumentKind kind);
std::string loan(std::string_view id);
std::string usage(BucketId bucket, std::string_view writer);
std::string ended_usage(WallMicros deleted, BucketId bucket);  // of a bucket that was deleted: its rows go some time after that
std::string deleted_bucket(BucketId id);  // of which other groups may still have something
std::string copies_refused();             // a time: see RefuseCopies
std::string key_fence(std::string_view key);                         // a version: see FenceKeys
std::string block_of(std::string_view fingerprint);                  // the manifest that has the block
std::string kept_block(std::string_view write, std::uint32_t place);
std::string kept_blocks(std::string_view write);                     // prefix
std::string deduplicated(std::string_view domain);
std::string compressed(std::string_view tenant);
std::string count(BucketId bucket);                                  // see counts.h, as the next
std::string uncounted();
std::string skipped();                                               // see Transaction::skipped()
std::string expiry(WallMicros sweep_at, BucketId bucket, std::string_view key);  // see expiry.h
std::string expiry_from(WallMicros sweep_at);                                    // the first row of this time or later
std::string trim_mark(BucketId bucket);                                          // see journal_bounds.h
std::string followers(BucketId bucket);                                          // see version_log.h, as the next two
std::string version_log(BucketId bucket, std::uint64_t order);
std::string version_log_of(BucketId bucket);                                     // prefix
// See block_index.h.
std::string indexed_block(std::string_view block, ManifestId manifest);
std::string all_indexed_blocks();
std::string block_index_state();
// See tiering.h.
std::string tier_move(ManifestId manifest);
std::string tier_totals();
std::string tier_queue(std::uint64_t tier, WallMicros due, ManifestId manifest);
// See sharing.h.
std::string split_links();
std::string copy_links(ManifestId contents);
std::string all_links();  // the prefix of both
// The indexes of a disk. The values of the first two are stored keys (tree_rows.h).
std::string node(BucketId disk, std::string_view id);             // of each live file and folder
std::string folder(BucketId disk, std::uint64_t number);          // of each folder that has a row
std::string digests(BucketId disk, std::string_view digest);      // prefix; the node id of a live file follows
std::string moved_content(BucketId disk, std::uint64_t content);  // the sequence and stored key of a version that was moved
std::string lock_fences(BucketId disk);                           // see lock_fences.h
std::string change_stamp(BucketId disk, std::uint64_t folder);    // see TreeEntry.stamp
std::string rename_stamp(BucketId disk, std::uint64_t folder);    // see TreePage.renamed
std::array<std::string, 6> all_disk_indexes();                    // their prefixes, ascending
// Of a manifest that a command removed, from this one on.
std::string slices_aside(std::uint64_t command, ManifestId manifest, std::uint32_t first);
std::string all_buckets();
std::string all_owned_buckets();
std::string all_doomed();
std::string all_records();
std::string all_record_revisions();
std::string all_repairs();
std::string all_uploads();
std::string all_uploads_in_order();
std::string uploads_of_bucket(BucketId bucket);
std::string all_completed();
std::string all_bucket_ids();
std::string all_deleted_buckets();
std::string all_access();
std::string all_documents();
std::string all_loans();
std::string all_blocks_by_fingerprint();
std::string all_kept_blocks();
std::string all_deduplicated();
std::string all_compressed();
std::string all_slices_aside();
std::string usage_of(BucketId bucket);
std::string all_usage();
std::string all_ended_usage();
std::string all_counts();
std::string all_trim_marks();
std::string all_followers();
std::string all_version_logs();

// What a merge does with a row of the table `other`, by its first byte. See docs/design/range-merges.md.
enum class InMerge {
  waits,    // until the source has no such row
  dropped,  // the target rebuilds it, has its own, or does not need it
  copied,
  // These have a rule of their own.
  access, usage, count, trim_mark, followers, upload, part, tier_move, copies_refused, links,
};
InMerge in_merge(char kind);

// The parts of upload_order(): nullopt when it is not one.
struct UploadOrder {
  std::string_view key;
  std::string_view id;
};
std::optional<UploadOrder> parse_upload_order(std::string_view row);
struct EndedUsage {
  WallMicros deleted = 0;
  BucketId bucket = 0;
};
EndedUsage parse_ended_usage(std::string_view row);

}  // namespace gabion::metadata::keys
