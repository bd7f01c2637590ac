#include "metadata/state/keys.h"

#include "common/crypto/opaque_ids.h"

namespace gabion::metadata::keys {
namespace {

// The kinds of the table `other`. Part of the format: never change or reuse one.
constexpr char kTotals = 'a';
constexpr char kAccess = 'A';
constexpr char kBucketByName = 'b';
constexpr char kBucketById = 'B';
constexpr char kCluster = 'c';
constexpr char kContents = 'C';
constexpr char kDoomed = 'd';
constexpr char kDeletedBucket = 'D';
constexpr char kDocument = 'e';
constexpr char kExpiry = 'E';
constexpr char kCopiesRefused = 'f';
constexpr char kKeyFence = 'F';
constexpr char kOwnRange = 'g';
constexpr char kSkipped = 'G';
constexpr char kDigest = 'H';
constexpr char kIndexedBlock = 'h';
constexpr char kBlockIndexState = 'W';
constexpr char kUncounted = 'i';
constexpr char kTrimMark = 'j';
constexpr char kFollowers = 'J';
constexpr char kVersionLog = 'L';
constexpr char kNode = 'N';
constexpr char kFolder = 'T';
constexpr char kMovedContent = 'V';
constexpr char kCount = 'o';
constexpr char kOwnedBucket = 'O';
constexpr char kCompleted = 'k';
constexpr char kCompletedOrder = 'K';
constexpr char kLinks = '&';
constexpr char kLockFences = '#';
constexpr char kStamp = '%';
constexpr char kLoan = 'l';
constexpr char kRemembered = 'm';
constexpr char kRememberedPlace = 'M';
constexpr char kNullVersion = 'n';
constexpr char kPart = 'p';
constexpr char kPendingKey = 'q';
constexpr char kCompressed = 'Q';
constexpr char kReferences = 'r';
constexpr char kRepair = 'R';
constexpr char kRecordFeed = 's';
constexpr char kTrimming = 't';
constexpr char kUpload = 'U';
constexpr char kUploadOrder = 'u';
constexpr char kRecordRevision = 'v';
constexpr char kRecord = 'w';
constexpr char kUsage = 'x';
constexpr char kEndedUsage = 'X';
constexpr char kBlockOf = 'y';
constexpr char kKeptBlock = 'Y';
constexpr char kDeduplicated = 'z';
constexpr char kSlicesAside = 'Z';
constexpr char kTierMove = 'P';
constexpr char kTierQueue = 'I';
constexpr char kTierTotals = 'S';

constexpr std::uint64_t kEncryptedForClients = std::uint64_t{OpaqueIds::kHidden} << 56;

std::string numbered(char kind, std::uint64_t number) {
  std::string out(1, kind);
  append_be64(out, number);
  return out;
}

std::string numbered_in(char kind, BucketId bucket, std::uint64_t number) {
  std::string out = numbered(kind, bucket);
  append_be64(out, number);
  return out;
}

std::string in_bucket(char kind, BucketId bucket, std::string_view key) {
  std::string out;
  out.reserve(1 + kBucketSize + key.size() + 40);
  out.push_back(kind);
  append_be64(out, bucket);
  out.append(key);
  return out;
}

}  // namespace

std::string rows_from(BucketId bucket, std::string_view key) {
  std::string row;
  row.reserve(kBucketSize + key.size() + 1);
  append_be64(row, bucket);
  row.append(key);
  return row;
}

std::string object_row(BucketId bucket, std::string_view key) {
  std::string row = rows_from(bucket, key);
  row.push_back('\0');
  return row;
}

std::string version_id(std::uint64_t sequence) {
  std::string id;
  append_be64(id, sequence | kEncryptedForClients);
  return id;
}

std::uint64_t sequence_of_version(std::string_view id) { return load_be64(id.data()) & ~kEncryptedForClients; }

std::string version_row(BucketId bucket, std::string_view key, std::uint64_t sequence) {
  std::string row;
  row.reserve(kBucketSize + key.size() + 9);
  append_be64(row, bucket);
  row.append(key).push_back('\0');
  append_be64(row, ~sequence);
  return row;
}

std::string row_after_object(BucketId bucket, std::string_view key) {
  std::string row = rows_from(bucket, key);
  row.push_back('\x01');
  return row;
}

std::string successor(std::string_view prefix) {
  std::string out(prefix);
  while (!out.empty() && static_cast<unsigned char>(out.back()) == 0xff) out.pop_back();
  if (!out.empty()) out.back() = static_cast<char>(static_cast<unsigned char>(out.back()) + 1);
  return out;
}

std::string manifest(ManifestId id) {
  std::string out;
  append_be64(out, id);
  return out;
}

std::string journal(BucketId bucket, std::uint64_t sequence) {
  std::string out;
  append_be64(out, bucket);
  append_be64(out, sequence);
  return out;
}

std::string totals() { return {kTotals}; }
std::string bucket_by_name(std::string_view name) { return std::string(1, kBucketByName).append(name); }
std::string bucket_by_id(BucketId id) { return numbered(kBucketById, id); }
std::string null_version(BucketId bucket, std::string_view key) { return in_bucket(kNullVersion, bucket, key); }
std::string cluster_state() { return {kCluster}; }
std::string contents(ManifestId name) { return numbered(kContents, name); }
std::string doomed(ManifestId id) { return numbered(kDoomed, id); }
std::string references(ManifestId id) { return numbered(kReferences, id); }
std::string repair(std::string_view block) { return std::string(1, kRepair).append(block); }

std::string uploads_of(BucketId bucket, std::string_view key) {
  std::string out = in_bucket(kUpload, bucket, key);
  out.push_back('\0');
  return out;
}
std::string upload(BucketId bucket, std::string_view key, std::string_view id) {
  return uploads_of(bucket, key).append(id);
}
std::string pending_key(BucketId bucket, std::string_view key) { return in_bucket(kPendingKey, bucket, key); }
std::string upload_order(BucketId bucket, std::string_view key, WallMicros initiated, std::string_view id) {
  std::string out = in_bucket(kUploadOrder, bucket, key);
  out.push_back('\0');
  append_be64(out, initiated);
  out.append(id);
  return out;
}
std::string uploads_in_order(BucketId bucket, std::string_view key_prefix) {
  return in_bucket(kUploadOrder, bucket, key_prefix);
}
std::string uploads_after_key(BucketId bucket, std::string_view key) {
  std::string out = in_bucket(kUploadOrder, bucket, key);
  out.push_back('\x01');
  return out;
}

std::string parts(std::uint64_t upload_number) { return numbered(kPart, upload_number); }
std::string part(std::uint64_t upload_number, std::uint32_t number) {
  std::string out = parts(upload_number);
  append_be32(out, number);
  return out;
}

std::string completed(BucketId bucket, std::string_view key, std::string_view upload_id) {
  std::string out = in_bucket(kCompleted, bucket, key);
  out.push_back('\0');
  return out.append(upload_id);
}
std::string completed_order(std::uint64_t index) { return numbered(kCompletedOrder, index); }

std::string record_feed() { return {kRecordFeed}; }
std::string record_revision(std::string_view key) { return std::string(1, kRecordRevision).append(key); }
std::string record(std::uint64_t revision, std::string_view key) { return numbered(kRecord, revision).append(key); }
std::uint64_t revision_in_row(std::string_view row) { return row.size() < 9 ? 0 : load_be64(row.data() + 1); }

std::string remembered(std::string_view command_id) { return std::string(1, kRemembered).append(command_id); }
std::string remembered_place(std::uint64_t place) { return numbered(kRememberedPlace, place); }

std::string own_range() { return {kOwnRange}; }
std::string trimming() { return {kTrimming}; }
std::string access(BucketId bucket) { return numbered(kAccess, bucket); }
std::string document(BucketId bucket, DocumentKind kind) {
  std::string out = numbered(kDocument, bucket);
  out.push_back(static_cast<char>(kind));
  return out;
}
std::string loan(std::string_view id) { return std::string(1, kLoan).append(id); }
std::string deleted_bucket(BucketId id) { return numbered(kDeletedBucket, id); }
std::string copies_refused() { return {kCopiesRefused}; }
std::string key_fence(std::string_view key) { return std::string(1, kKeyFence).append(key); }
std::string usage(BucketId bucket, std::string_view writer) { return in_bucket(kUsage, bucket, writer); }
std::string ended_usage(WallMicros deleted, BucketId bucket) {
  std::string out = numbered(kEndedUsage, deleted);
  append_be64(out, bucket);
  return out;
}

std::string block_of(std::string_view fingerprint) { return std::string(1, kBlockOf).append(fingerprint); }
std::string kept_blocks(std::string_view write) { return std::string(1, kKeptBlock).append(write); }
std::string kept_block(std::string_view write, std::uint32_t place) {
  std::string out = kept_blocks(write);
  append_be32(out, place);
  return out;
}
std::string deduplicated(std::string_view domain) { return std::string(1, kDeduplicated).append(domain); }
std::string compressed(std::string_view tenant) { return std::string(1, kCompressed).append(tenant); }
std::string slices_aside(std::uint64_t command, ManifestId manifest, std::uint32_t first) {
  std::string out = numbered(kSlicesAside, command);
  append_be64(out, manifest);
  append_be32(out, first);
  return out;
}

std::string count(BucketId bucket) { return numbered(kCount, bucket); }
std::string trim_mark(BucketId bucket) { return numbered(kTrimMark, bucket); }
std::string node(BucketId disk, std::string_view id) { return in_bucket(kNode, disk, id); }
std::string folder(BucketId disk, std::uint64_t number) { return numbered_in(kFolder, disk, number); }
std::string digests(BucketId disk, std::string_view digest) { return in_bucket(kDigest, disk, digest); }
std::string moved_content(BucketId disk, std::uint64_t content) { return numbered_in(kMovedContent, disk, content); }
std::string lock_fences(BucketId disk) { return numbered(kLockFences, disk); }
std::string change_stamp(BucketId disk, std::uint64_t folder) { return numbered_in(kStamp, disk, folder) + 'c'; }
std::string rename_stamp(BucketId disk, std::uint64_t folder) { return numbered_in(kStamp, disk, folder) + 'r'; }
std::array<std::string, 6> all_disk_indexes() {
  return {{{kLockFences}, {kStamp}, {kDigest}, {kNode}, {kFolder}, {kMovedContent}}};
}
std::string followers(BucketId bucket) { return numbered(kFollowers, bucket); }
std::string all_followers() { return {kFollowers}; }
std::string version_log(BucketId bucket, std::uint64_t order) { return numbered_in(kVersionLog, bucket, order); }
std::string version_log_of(BucketId bucket) { return numbered(kVersionLog, bucket); }
std::string all_version_logs() { return {kVersionLog}; }
std::string all_trim_marks() { return {kTrimMark}; }
std::string skipped() { return {kSkipped}; }
std::string uncounted() { return {kUncounted}; }
std::string expiry_from(WallMicros sweep_at) { return numbered(kExpiry, sweep_at); }
std::string expiry(WallMicros sweep_at, BucketId bucket, std::string_view key) {
  return expiry_from(sweep_at) + rows_from(bucket, key);
}

std::string indexed_block(std::string_view block, ManifestId manifest) {
  std::string out = all_indexed_blocks();
  out.append(block);
  append_be64(out, manifest);
  return out;
}
std::string all_indexed_blocks() { return std::string(1, kIndexedBlock); }
std::string block_index_state() { return std::string(1, kBlockIndexState); }

std::string tier_move(ManifestId manifest) { return numbered(kTierMove, manifest); }
std::string tier_totals() { return std::string(1, kTierTotals); }
std::string tier_queue(std::uint64_t tier, WallMicros due, ManifestId manifest) {
  std::string out = numbered(kTierQueue, tier);
  append_be64(out, due);
  append_be64(out, manifest);
  return out;
}

std::string owned_buckets(std::string_view owner) { return std::string(1, kOwnedBucket).append(owner).append(1, '\0'); }
std::string owned_bucket(std::string_view owner, std::string_view name) { return owned_buckets(owner).append(name); }

std::string all_buckets() { return {kBucketByName}; }
std::string all_owned_buckets() { return {kOwnedBucket}; }
std::string split_links() { return {kLinks}; }
std::string copy_links(ManifestId contents) { return numbered(kLinks, contents); }
std::string all_links() { return {kLinks}; }
std::string all_doomed() { return {kDoomed}; }
std::string all_records() { return {kRecord}; }
std::string all_record_revisions() { return {kRecordRevision}; }
std::string all_repairs() { return {kRepair}; }
std::string all_uploads() { return {kUpload}; }
std::string all_uploads_in_order() { return {kUploadOrder}; }
std::string uploads_of_bucket(BucketId bucket) { return numbered(kUpload, bucket); }
std::string all_completed() { return {kCompletedOrder}; }
std::string all_bucket_ids() { return {kBucketById}; }
std::string all_deleted_buckets() { return {kDeletedBucket}; }
std::string all_access() { return {kAccess}; }
std::string all_documents() { return {kDocument}; }
std::string all_loans() { return {kLoan}; }
std::string all_blocks_by_fingerprint() { return {kBlockOf}; }
std::string all_kept_blocks() { return {kKeptBlock}; }
std::string all_deduplicated() { return {kDeduplicated}; }
std::string all_compressed() { return {kCompressed}; }
std::string all_slices_aside() { return {kSlicesAside}; }
std::string usage_of(BucketId bucket) { return numbered(kUsage, bucket); }
std::string all_usage() { return {kUsage}; }
std::string all_ended_usage() { return {kEndedUsage}; }
std::string all_counts() { return {kCount}; }

InMerge in_merge(char kind) {
  switch (kind) {
    case kTotals:
    case kOwnRange:
    case kSkipped:
    case kKeyFence:
    case kRemembered:
    case kRememberedPlace:
    case kCompleted:
    case kCompletedOrder:
    case kReferences:
    case kContents:
    case kBlockOf:
    case kDeduplicated:
    case kCompressed:
    case kIndexedBlock:
    case kBlockIndexState:
    case kTierQueue:
    case kTierTotals: return InMerge::dropped;
    case kNullVersion:
    case kExpiry:
    case kPendingKey:
    case kUploadOrder:
    case kEndedUsage:
    case kLockFences:
    case kStamp:
    case kDigest:
    case kNode:
    case kFolder:
    case kMovedContent: return InMerge::copied;
    case kAccess: return InMerge::access;
    case kUsage: return InMerge::usage;
    case kCount: return InMerge::count;
    case kTrimMark: return InMerge::trim_mark;
    case kFollowers: return InMerge::followers;
    case kUpload: return InMerge::upload;
    case kPart: return InMerge::part;
    case kTierMove: return InMerge::tier_move;
    case kCopiesRefused: return InMerge::copies_refused;
    case kLinks: return InMerge::links;
    default: return InMerge::waits;
  }
}

std::optional<UploadOrder> parse_upload_order(std::string_view row) {
  if (row.size() < 1 + kBucketSize || row[0] != kUploadOrder) return std::nullopt;
  row.remove_prefix(1 + kBucketSize);
  const auto end = row.find('\0');
  if (end == std::string_view::npos || row.size() < end + 9) return std::nullopt;
  return UploadOrder{row.substr(0, end), row.substr(end + 9)};
}

EndedUsage parse_ended_usage(std::string_view row) {
  if (row.size() != 1 + 2 * sizeof(std::uint64_t)) return {};
  return {load_be64(row.data() + 1), load_be64(row.data() + 9)};
}

}  // namespace gabion::metadata::keys
