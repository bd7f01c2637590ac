// Metadata is what the gateway sees of the metadata service: commit() for every change, linearizable reads for the rest.
// LocalMetadata implements it over a group in this process; RemoteMetadata over RPC. One contract test covers both.
// Thread-safe: call from any executor; a call resumes on the caller's.
//
// A change is a Command (records.proto). It is durable on a majority (here: on every log drive that works, and at least
// parity+1 of them when there are that many) before commit() returns, and it is decided in the order of the log.
// Errc::unknown_outcome means it may have happened.
//
// The keys are divided among groups by the range table (cluster/ranges.h). RoutedMetadata finds the group by itself where there
// is a key; what goes through all of something is asked group by group. A group that is asked for a key that another one has
// answers Errc::moved. After a split two groups have the same manifests, until each has removed what it does not own.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/context.h"
#include "common/result.h"
#include "metadata/records.pb.h"
#include "metadata/sharing.pb.h"

namespace gabion::metadata {

using BucketId = std::uint64_t;
// A replicated version leaves so many sequences free, for older ones that arrive later.
inline constexpr std::uint64_t kSequencesBelowReplica = 4096;

// A disk is a versioned bucket with real folders: see docs/design/disks.md.
inline constexpr BucketId kDiskBit = BucketId{1} << 48;
constexpr bool is_disk(BucketId bucket) { return (bucket & kDiskBit) != 0; }
class TreeRequest;  // tree.proto
class TreePage;
class VersionLogRequest;  // version_log.proto
class VersionLogPage;
class TierRequest;  // tiering.proto
class TierPage;
class BlockRequest;  // block_index.proto
class BlockPage;
// Group 0 has the cluster's state and the directory of buckets; and keys like any other, as far as they were not split off.
using GroupId = std::uint32_t;
inline constexpr GroupId kRootGroup = 0;
// The group that made it, and the index of the command: the same in every group that shares it.
using ManifestId = std::uint64_t;
inline constexpr unsigned kManifestIndexBits = 44;
constexpr ManifestId manifest_id(GroupId group, std::uint64_t index) {
  return static_cast<ManifestId>(group) << kManifestIndexBits | index;
}

// Of the manifest of slices that a command makes beside one with blocks: behind all others, as if another group had made it, so
// that whoever goes through the manifests in order misses none that is new. No group has such a number.
inline constexpr ManifestId kSecondManifest = 1ull << 63;

struct Object {
  Version version;
  GroupId group = kRootGroup;  // that has it, and so the manifests that its slices refer to
  Manifest manifest;  // empty when the caller did not ask for it or the object has no bytes
};

// One key of a listing: what ListObjects shows. Compact, as a page holds a thousand.
struct ListedObject {
  std::string key;
  std::uint64_t size = 0;
  WallMicros modified = 0;
  std::string etag;  // 16 raw bytes
  std::uint32_t etag_parts = 0;
  std::string storage_class;
  ChecksumAlgorithm checksum_algorithm = CHECKSUM_NONE;
  bool checksum_composite = false;
  std::string owner;
  // See Version. All but `link` only when the request asks for `attributes`.
  std::string content_type = {};
  WallMicros posted = 0;
  WallMicros delete_at = 0;
  std::shared_ptr<const ObjectLink> link = nullptr;
  WallMicros locked_until = 0;  // kHeldForEver with a legal hold
};
inline constexpr WallMicros kHeldForEver = UINT64_MAX;

struct ListRequest {
  BucketId bucket = 0;
  std::string prefix;
  std::string delimiter;        // empty: none
  std::string after;            // keys greater than this. A common prefix here skips all keys under it.
  std::size_t limit = 1000;     // keys and common prefixes together
  // The range that is asked for, of a group that must have it all; empty: everything. Row keys as in RangeInfo.
  std::string range_from;
  std::string range_to;
  bool broken_off = false;  // `after` is the last key of a page that was broken off: nothing else is skipped
  std::string before = {};  // keys less than this; empty: no bound
  // The same entries in descending order: `after` stays the lower bound, and the next page is asked for with `before` set to
  // ObjectPage.last, also after a page that was broken off. So Swift's marker is `before`, and its end_marker `after`.
  bool reverse = false;
  // Swift's rule for `after`: it hides a common prefix only if it is equal to it, not if it is a key under it.
  bool exact_after = false;
  bool attributes = false;  // see ListedObject
};

struct ObjectPage {
  std::vector<ListedObject> objects;         // ascending by bytes; descending with `reverse`, as the next
  std::vector<std::string> common_prefixes;  // ascending by bytes
  bool truncated = false;
  std::string last;  // the key or common prefix to pass as `after` for the next page; set when anything was listed
  // There were too many deleted keys to look at all at once: the page is empty, and `last` is where it got to, for the next one
  // with ListRequest.broken_off.
  bool broken_off = false;
};

// The buckets that a tenant owns, by name.
struct OwnedBucketsRequest {
  std::string owner;
  std::string prefix;        // of names, as the metadata has them
  std::string after;         // names greater than this
  std::size_t limit = 1000;
};

struct ListVersionsRequest {
  BucketId bucket = 0;
  std::string prefix;
  std::string delimiter;
  std::string key_marker;      // keys greater than this; or, with a version, older versions of this key and greater keys
  std::optional<std::string> version_marker;  // a version id, of the null version the empty one
  std::size_t limit = 1000;    // versions and common prefixes together
  std::string range_from;      // as in ListRequest
  std::string range_to;
  std::string before = {};  // keys less than this; empty: no bound
  // Keys descend, and the oldest version of each comes first. The markers still say where the page begins: at keys less than
  // `key_marker`, or, with a version, at newer versions of this key. Pages go on by VersionPage.next_*_marker as usual.
  // A page that would end at a null version with newer ones has one entry more than `limit`.
  bool reverse = false;
  bool attributes = false;  // see ListedObject
};

struct ListedVersion : ListedObject {
  std::string version_id;      // empty: the null version
  bool current = false;
  bool delete_marker = false;
  WallMicros superseded = 0;   // when a newer version took its place; 0: it is the current one
};

struct VersionPage {
  std::vector<ListedVersion> versions;       // by key, the newest first
  std::vector<std::string> common_prefixes;
  bool truncated = false;
  std::string next_key_marker;               // for the next page; set when anything was listed
  std::optional<std::string> next_version_marker;  // absent when the page ends with a common prefix
};

struct ListUploadsRequest {
  BucketId bucket = 0;
  std::string prefix;
  std::string delimiter;
  std::string key_marker;
  std::string upload_id_marker;  // only with key_marker
  std::size_t limit = 1000;
  std::string range_from;  // as in ListRequest
  std::string range_to;
};

struct UploadPage {
  std::vector<Upload> uploads;  // by key, then by time of initiation
  std::vector<std::string> common_prefixes;
  bool truncated = false;
  std::string next_key_marker;
  std::string next_upload_id_marker;
};

struct PartPage {
  Upload upload;
  std::vector<Part> parts;  // ascending by number
  bool truncated = false;
};

// How far somebody is who follows the records: {} is the beginning.
struct RecordPosition {
  std::uint64_t after = 0;  // every change up to this revision is known
  std::uint64_t began = 0;  // the latest revision when the beginning was asked for: what was erased before was never heard of
};

struct RecordPage {
  std::vector<Record> records;  // as they are now, in the order of their last changes
  RecordPosition next;
  bool more = false;
  // It starts from the beginning: whatever was heard before and does not come again, up to the page without `more`, is gone.
  // Also when that was not asked for, as what was erased is not remembered for ever.
  bool anew = false;
};

struct Statistics {
  std::uint64_t buckets = 0;
  std::uint64_t objects = 0;  // an estimate
  std::uint64_t repairs_pending = 0;
  std::uint64_t doomed_pending = 0;
  std::uint64_t slices_pending = 0;  // thousands of them, for DropSlices
  std::vector<DeduplicatedBytes> deduplicated;  // ascending by domain, of those that have any
  std::vector<DeduplicatedBytes> compressed = {};  // likewise
};

struct CountRequest {
  std::vector<BucketId> buckets;  // in any order
  std::string range_from = {};    // for one group, which must have this row key (see RangeInfo); gateways leave it empty
};

// The current versions of a bucket that are not delete markers, and the sum of their Version.size. Exact: every change that was
// acknowledged before the read is included. Zero for a bucket that does not exist.
struct BucketCount {
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;
  // False for a while after a migration of a group with very many objects: CountCurrent has not passed the bucket yet, and
  // the numbers are too low.
  bool complete = true;
  friend bool operator==(const BucketCount&, const BucketCount&) = default;
};

struct CountPage {
  std::vector<BucketCount> counts;  // in the order of CountRequest.buckets
  // From one group: where its keys end (empty: with the last), and `counts` are its terms of a sum over all groups, modulo 2^64.
  std::string range_to;
};

// How far a reader of the expiry index has come: {} is the beginning. Opaque.
struct ExpiryPosition {
  std::string row;
  std::uint64_t order = 0;
};

struct ExpiredRequest {
  ExpiryPosition after;  // what was indexed behind this position since is returned as well
  WallMicros until = 0;  // objects that expired before this time
  std::size_t limit = 1000;
};

struct ExpiredObject {
  BucketId bucket = 0;
  std::string key;
  WallMicros delete_at = 0;
};

struct ExpiredPage {
  std::vector<ExpiredObject> objects;
  ExpiryPosition next;
  bool more = false;
  bool counting = false;  // the group needs CountCurrent commands, which the same background task sends
};

struct JournalPage {
  std::vector<JournalEntry> entries;
  std::uint64_t trimmed = 0;  // the highest sequence that is no longer kept: a cursor below it has expired
  std::uint64_t head = 0;     // the sequence of the bucket's last entry in this group
};

struct BucketPage {
  std::vector<Bucket> buckets;  // by name
  bool more = false;
};

// How far a caller has followed the changes of a group: the index of a command, which is the same at every member. Absent: the
// caller has not asked before.
using ChangePosition = std::optional<std::uint64_t>;

// A change may be reported more than once, but none is left out.
struct ChangedBuckets {
  std::uint64_t position = 0;     // for the next call
  bool known = false;             // false: the group does not remember that far back, or was split. Anything may have changed
  std::vector<BucketId> buckets;  // that have new journal entries or other usage, ascending
};

// A caller that follows more groups than this uses lagging reads (common/context.h), so that idle groups cost nothing.
inline constexpr std::size_t kPolledGroupsMax = 8;

// The same for the records of buckets.
struct DirectoryChanges {
  std::uint64_t position = 0;
  bool known = false;
  std::vector<Bucket> changed;       // created or changed: as they are now
  std::vector<std::string> removed;  // names
};

// Of what all nodes follow in group 0. Each grows with every change of its subject.
struct Revisions {
  std::uint64_t cluster_state = 0;  // its version; 0: none was set
  std::uint64_t records = 0;        // as RecordPosition.after of a reader that has seen everything
  std::uint64_t directory = 0;      // directory_changes() reports nothing from this position on
};

class RecordFollower;

class Metadata {
 public:
  Metadata();
  virtual ~Metadata();

  // `time_us` of the command is filled in here from the clock when it is 0.
  virtual task<Result<CommandResult>> commit(Context ctx, Command command) = 0;

  // not_found for all that look one thing up.
  virtual task<Result<Bucket>> bucket(Context ctx, std::string name) = 0;
  // By name. A long list is read in pages, so a bucket that is created or deleted during the call may or may not be in it.
  virtual task<Result<std::vector<Bucket>>> buckets(Context ctx) = 0;
  // Those with a greater name.
  virtual task<Result<BucketPage>> bucket_page(Context ctx, std::string after, std::size_t limit) = 0;
  virtual task<Result<std::vector<Bucket>>> owned_buckets(Context ctx, OwnedBucketsRequest request) = 0;
  // One that the bucket's record names; its revision may be a later one by now.
  virtual task<Result<Document>> document(Context ctx, BucketId bucket, DocumentKind kind) = 0;
  enum class With { version, manifest };
  virtual task<Result<Object>> object(Context ctx, BucketId bucket, std::string key, With with) = 0;
  // One version by its id, of the null version the empty one: also a delete marker, and one that is not current.
  virtual task<Result<Object>> version(Context ctx, BucketId bucket, std::string key, std::string version_id, With with) = 0;
  virtual task<Result<Manifest>> manifest(Context ctx, GroupId group, ManifestId id) = 0;
  virtual task<Result<ObjectPage>> list_objects(Context ctx, ListRequest request) = 0;
  virtual task<Result<VersionPage>> list_versions(Context ctx, ListVersionsRequest request) = 0;
  virtual task<Result<UploadPage>> list_uploads(Context ctx, ListUploadsRequest request) = 0;
  virtual task<Result<PartPage>> list_parts(Context ctx, BucketId bucket, std::string key, std::string upload_id,
                                            std::uint32_t after, std::size_t limit) = 0;

  // The groups there are or may be, ascending, at a moment after the call began: whoever goes through all groups asks again at
  // the end, for those that came meanwhile.
  virtual task<Result<std::vector<GroupId>>> groups(Context ctx) = 0;
  // Entries of one bucket with a greater sequence number, oldest first, of keys that the group has. Sequence numbers are the
  // group's, so they have gaps; a group that was split off goes on from its parent's.
  virtual task<Result<JournalPage>> journal(Context ctx, GroupId group, BucketId bucket, std::uint64_t after,
                                            std::size_t limit) = 0;
  virtual task<Result<std::vector<RepairIntent>>> repairs(Context ctx, GroupId group, std::string after_block,
                                                          std::size_t limit) = 0;
  virtual task<Result<std::vector<Doomed>>> doomed(Context ctx, GroupId group, ManifestId after, std::size_t limit) = 0;
  // All manifests in order of id, for whole-drive repair and audits: pairs of id and manifest (without inline data).
  struct ListedManifest {
    ManifestId id = 0;
    Manifest manifest;
  };
  virtual task<Result<std::vector<ListedManifest>>> manifests(Context ctx, GroupId group, ManifestId after,
                                                              std::size_t limit) = 0;
  // Those of `ids`, of contents as doomed entries name them, that the group has, ascending: what is doomed in one group may be
  // live in another.
  virtual task<Result<std::vector<ManifestId>>> live_manifests(Context ctx, GroupId group, std::vector<ManifestId> ids) = 0;
  // What is stored in the group, by bucket and writer, ascending, behind the entry of `after`.
  struct UsagePosition {
    BucketId bucket = 0;
    std::string writer;
  };
  virtual task<Result<std::vector<BucketUsage>>> usage(Context ctx, GroupId group, UsagePosition after, std::size_t limit) = 0;
  struct VersionedClusterState {
    ClusterState state;
    std::uint64_t version = 0;  // for SetClusterState.expected_version
  };
  virtual task<Result<VersionedClusterState>> cluster_state(Context ctx) = 0;
  // What changed in the records of group 0 since a position, at least `limit` of them where there are as many.
  virtual task<Result<RecordPage>> records(Context ctx, RecordPosition since, std::size_t limit) = 0;
  RecordFollower& follower() const { return *follower_; }  // of those records
  virtual task<Result<Statistics>> statistics(Context ctx) = 0;  // of all groups together

  // Callers include metadata/tree.pb.h.
  virtual task<Result<TreePage>> tree(Context ctx, TreeRequest request) = 0;
  // Callers include metadata/version_log.pb.h.
  virtual task<Result<VersionLogPage>> version_log(Context ctx, VersionLogRequest request) = 0;
  // Callers include metadata/tiering.pb.h.
  virtual task<Result<TierPage>> tiering(Context ctx, GroupId group, TierRequest request) = 0;
  // Callers include metadata/block_index.pb.h.
  virtual task<Result<BlockPage>> blocks(Context ctx, GroupId group, BlockRequest request) = 0;
  // Both are answered from the leader's memory, and include every change that was acknowledged before the call.
  virtual task<Result<ChangedBuckets>> changed_buckets(Context ctx, GroupId group, ChangePosition since) = 0;
  virtual task<Result<DirectoryChanges>> directory_changes(Context ctx, ChangePosition since) = 0;

  // --- The defaults below are for implementations that serve only a part of this interface. ---
  // One read for each group that has any of the buckets, however many buckets and objects there are.
  virtual task<Result<CountPage>> counts(Context, CountRequest) { co_return Error(Errc::internal, "counts are not served here"); }
  // The group's objects that have expired and are not deleted yet, the earliest first.
  virtual task<Result<ExpiredPage>> expired(Context, GroupId, ExpiredRequest) {
    co_return Error(Errc::internal, "the expiry index is not served here");
  }

  virtual task<Result<Revisions>> revisions(Context) { co_return Error(Errc::internal, "revisions are not served here"); }

  // What the group has of these contents, and which other groups may hold them.
  virtual task<Result<SharingPage>> sharing(Context, GroupId, SharingRequest) {
    co_return Error(Errc::internal, "links between groups are not served here");
  }

  // --- With the defaults, callers do what they would do without them. ---
  // As groups(), but it may leave out those that have no keys of these buckets.
  virtual task<Result<std::vector<GroupId>>> groups_of(Context ctx, std::vector<BucketId>) { return groups(ctx); }
  // False: a few seconds ago no group had a repair intent.
  virtual bool may_have_repairs() const { return true; }

 private:
  const std::unique_ptr<RecordFollower> follower_;
};

}  // namespace gabion::metadata
