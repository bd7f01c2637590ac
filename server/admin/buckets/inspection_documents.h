// The documents of the admin API about buckets, objects and live requests: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/accounts/account_documents.h"
#include "server/admin/described.h"

namespace gabion::serve::doc {

struct BucketInfo {
  std::string name, tenant;
  std::string type;  // "bucket" or "disk"
  Time created;
  std::string versioning;  // "off", "enabled" or "suspended"
  bool object_lock = false;
  std::vector<std::string> settings;            // the kinds of configuration that it has
  std::optional<std::uint64_t> objects, bytes;  // of current versions; absent until an upgrade has counted them
  std::optional<std::uint64_t> upload_bytes;    // of unfinished uploads
  std::optional<bool> public_;                  // only in the answer about one bucket
  std::optional<std::string> url;               // of a public bucket: a key is appended to it
};
BOOST_DESCRIBE_STRUCT(BucketInfo, (),
                      (name, tenant, type, created, versioning, object_lock, settings, objects, bytes, upload_bytes, public_,
                       url))

struct BucketList {
  std::vector<BucketInfo> items;
  std::optional<std::string> next;
};
BOOST_DESCRIBE_STRUCT(BucketList, (), (items, next))

struct BucketRequest {
  std::string name;
  std::optional<bool> versioning, object_lock;
};
BOOST_DESCRIBE_STRUCT(BucketRequest, (), (name, versioning, object_lock))

struct UploadName {
  std::string key, upload_id;
};
BOOST_DESCRIBE_STRUCT(UploadName, (), (key, upload_id))

struct UnfinishedUpload {
  std::string key, upload_id;
  std::uint64_t bytes = 0;
  Time started;
  std::uint64_t idle_seconds = 0;  // since its last part arrived
};
BOOST_DESCRIBE_STRUCT(UnfinishedUpload, (), (key, upload_id, bytes, started, idle_seconds))

struct UploadList {
  std::vector<UnfinishedUpload> items;
  std::optional<std::string> next;
};
BOOST_DESCRIBE_STRUCT(UploadList, (), (items, next))

struct ObjectName {
  std::string key;
  std::optional<std::string> version;
};
BOOST_DESCRIBE_STRUCT(ObjectName, (), (key, version))

struct NamedValue {
  std::string name, value;
};
BOOST_DESCRIBE_STRUCT(NamedValue, (), (name, value))

struct ObjectInfo {
  std::string bucket, key, version;
  std::uint64_t bytes = 0;
  Time modified;
  std::string etag, content_type, storage_class;
  std::optional<std::string> checksum, link, lock_mode;
  std::optional<Time> retain_until, expires;
  bool legal_hold = false;
  std::vector<NamedValue> headers, metadata, tags;
};
BOOST_DESCRIBE_STRUCT(ObjectInfo, (),
                      (bucket, key, version, bytes, modified, etag, content_type, storage_class, checksum, link, lock_mode,
                       retain_until, expires, legal_hold, headers, metadata, tags))

struct LocateRequest {
  std::string key;
  std::optional<std::string> version;
  std::optional<std::uint64_t> offset;  // `next` of the previous page
};
BOOST_DESCRIBE_STRUCT(LocateRequest, (), (key, version, offset))

// misplaced: on another drive than the ring assigns. unreachable: not found, and its drive does not answer.
enum class ShardState { ok, misplaced, missing, unreachable };
BOOST_DESCRIBE_ENUM(ShardState, ok, misplaced, missing, unreachable)

struct LocatedShard {
  std::uint32_t index = 0;
  ShardState state = ShardState::missing;
  std::optional<std::string> drive;  // that has it, or else should have it
};
BOOST_DESCRIBE_STRUCT(LocatedShard, (), (index, state, drive))

struct LocatedBlock {
  std::uint64_t offset = 0, bytes = 0;  // of the object
  std::string code;                     // "4+2", "3 copies", or "inline" for bytes in the metadata
  std::optional<std::string> id;
  std::uint32_t needed = 0;  // shards that suffice to read it
  std::vector<LocatedShard> shards;
};
BOOST_DESCRIBE_STRUCT(LocatedBlock, (), (offset, bytes, code, id, needed, shards))

struct ObjectLocation {
  std::string version;
  std::uint64_t bytes = 0;
  std::uint32_t metadata_group = 0;
  std::vector<LocatedBlock> items;
  std::optional<std::uint64_t> next;
};
BOOST_DESCRIBE_STRUCT(ObjectLocation, (), (version, bytes, metadata_group, items, next))

inline constexpr Operation<BucketList> kListBuckets{"GET", "tenants/{tenant}/buckets", "ListBuckets",
                                                    "The first page of a tenant's buckets."};
inline constexpr Operation<BucketList> kListMoreBuckets{"GET", "tenants/{tenant}/buckets/pages/{next}", "ListMoreBuckets",
                                                        "A further page."};
inline constexpr Operation<BucketInfo> kGetBucket{"GET", "tenants/{tenant}/buckets/{bucket}", "GetBucket", "One bucket."};
inline constexpr Operation<BucketInfo, BucketRequest> kCreateBucket{"POST", "tenants/{tenant}/buckets", "CreateBucket",
                                                                    "Create a bucket."};
inline constexpr Operation<Deleted> kDeleteBucket{"POST", "tenants/{tenant}/buckets/{bucket}/delete", "DeleteBucket",
                                                  "Delete an empty bucket."};
inline constexpr Operation<UploadList> kListUploads{"GET", "tenants/{tenant}/uploads/{bucket}", "ListUploads",
                                                    "The first page of a bucket's unfinished uploads."};
inline constexpr Operation<UploadList> kListMoreUploads{"GET", "tenants/{tenant}/uploads/{bucket}/pages/{next}",
                                                        "ListMoreUploads", "A further page."};
inline constexpr Operation<Deleted, UploadName> kAbortUpload{"POST", "tenants/{tenant}/uploads/{bucket}/abort", "AbortUpload",
                                                             "Abort an unfinished upload, and delete its parts."};
inline constexpr Operation<ObjectInfo, ObjectName> kStatObject{"POST", "tenants/{tenant}/buckets/{bucket}/stat", "StatObject",
                                                               "The attributes of an object."};
inline constexpr Operation<ObjectLocation, LocateRequest> kLocateObject{
    "POST", "tenants/{tenant}/buckets/{bucket}/locate", "LocateObject",
    "A page of an object's blocks, with the drive of each shard."};

struct TraceRequest {
  std::string listener;  // a name that the caller chooses and repeats
  std::optional<std::string> node, api, operation, tenant, bucket, prefix, user, source;
  std::optional<std::uint64_t> status_min, status_max, slower_than_micros;
};
BOOST_DESCRIBE_STRUCT(TraceRequest, (),
                      (listener, node, api, operation, tenant, bucket, prefix, user, source, status_min, status_max,
                       slower_than_micros))

struct TracedRequest {
  std::string node;
  std::uint64_t start_micros = 0, duration_micros = 0;  // the first since 1970
  std::string api, operation, source, request_id;
  std::optional<std::string> tenant, principal, bucket, key, error;
  std::uint32_t status = 0;
  std::uint64_t bytes_in = 0, bytes_out = 0;
};
BOOST_DESCRIBE_STRUCT(TracedRequest, (),
                      (node, start_micros, duration_micros, api, operation, source, request_id, tenant, principal, bucket, key,
                       error, status, bytes_in, bytes_out))

struct Trace {
  std::vector<TracedRequest> items;
  std::uint64_t dropped = 0;
  std::vector<std::string> silent_nodes;  // that did not answer
};
BOOST_DESCRIBE_STRUCT(Trace, (), (items, dropped, silent_nodes))

inline constexpr Operation<Trace, TraceRequest> kTrace{
    "POST", "trace", "Trace", "The matching requests that have ended since the listener's last call, which is at most 10 s ago."};

}  // namespace gabion::serve::doc
