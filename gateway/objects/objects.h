// Objects reads and writes the objects of Call::bucket, which Buckets::open() has set. Each operation authorizes itself, and
// applies quotas, default retention, encryption, storage classes and deduplication. Thread-safe. References must outlive the
// tasks.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gateway/objects/body.h"
#include "gateway/objects/call.h"
#include "gateway/objects/names.h"
#include "gateway/objects/segments.h"
#include "gateway/objects/write_options.h"
#include "metadata/metadata.h"

namespace gabion::gateway::objects {

struct Backend;

struct ObjectRef {
  ObjectRef() = default;
  explicit ObjectRef(std::string name, std::optional<std::string> id = {}) : key(std::move(name)), version(std::move(id)) {}
  std::string key;
  std::optional<std::string> version;  // as callers see it: version_text(). Absent: the current one
};

struct ReadOptions {
  ReadOptions() = default;
  bool with_content = true;     // false: read() is not needed, nor the layout of parts
  bool follow_symlinks = true;  // false: a symlink is an empty object
  bool join_segments = true;    // false: a large object is its own bytes
  bool hide_expired = false;    // NoSuchKey from Version.delete_at_us on
  std::optional<CustomerKey> customer_key;
  // Receives the delete marker if that is why the lookup fails: NoSuchKey if it is current, MethodNotAllowed if it was named.
  std::optional<metadata::Version>* marker = nullptr;
};

// An object in any bucket.
struct Source {
  Source() = default;
  BucketRef bucket;
  ObjectRef object;
  ReadOptions options;
};

// An object whose content the caller may read.
struct OpenObject {
  OpenObject() = default;
  const metadata::Version& version() const { return stored.version; }

  // After symlinks were followed, the final target. For a joined large object, the version's size and ETag are those of the
  // whole, with etag_parts 1, so that S3 clients do not take it for an MD5, and it has no checksum.
  metadata::Object stored;
  Encryption encryption;
  std::string owner;  // the tenant of the bucket that has `stored`
  metadata::BucketId bucket = 0;
  bool versioned = false;  // that bucket keeps versions

  // If symlinks were followed: the target of the last one as "TENANT/BUCKET/KEY", and the first one.
  std::string location;
  std::optional<metadata::Version> symlink;

  bool joined = false;            // a large object, whose content is that of `segments`
  std::vector<Segment> segments;  // of a static one, only if it was opened with its content
  std::string own_etag;           // of a joined object's own bytes; raw
};

// The ETag of the content as segment lists have it: hexadecimal, with "-N" only for an S3 multipart object.
std::string content_etag(const OpenObject& object);

class Reader {
 public:
  virtual ~Reader() = default;
  // The next verified bytes; empty at the end.
  virtual task<Outcome<Bytes>> next() = 0;
};

// A committed write.
struct Stored {
  Stored() = default;
  metadata::Version version;
  Encryption encryption;
};

struct CopyOptions {
  CopyOptions() = default;
  WriteOptions write;
  // Sees the source of each attempt. It checks the dialect's conditions and returns the attributes of the copy, in place of
  // `write.attributes`. Those fields of the source's version can be returned as they are, except for `link` if it was resolved.
  std::function<Outcome<metadata::Version>(const OpenObject& source)> describe;
  // Optional: selects a part of the source, whose bytes are then written again.
  std::function<Outcome<std::optional<ByteRange>>(const OpenObject& source)> select;
  bool inherits_tags = true;                                       // the source's tags replace those that `describe` returns
  bool must_change = false;                                        // InvalidRequest for a copy of the current version onto itself
  metadata::ChecksumAlgorithm checksum = metadata::CHECKSUM_NONE;  // that the copy must have
};

struct RenameOptions {
  RenameOptions() = default;
  std::optional<metadata::Preconditions> conditions;  // on the object that is replaced
  std::function<Outcome<>(const metadata::Version& source)> check_source;
  // Optional. `replaced` is nullptr if there is no object. The rename happens only while the checked state holds.
  std::function<Outcome<>(const metadata::Version* replaced)> check_replaced;
  // A repeated call with the same token returns the first result; one with other parameters fails.
  std::string token, parameters;
};

// One change of an existing version. Exactly one of the first six members is set.
struct Change {
  Change() = default;
  std::optional<TagSet> tags;
  std::optional<Acl> acl;
  std::optional<metadata::Lock> retention;
  std::optional<bool> legal_hold;
  std::optional<WallMicros> restored_until;  // of the version `seen`, which has a tier
  // Needs s3:PutObject, and applies to the current version. kChangedMeanwhile unless it still is `seen`.
  std::optional<metadata::ChangeVersion::Attributes> attributes;

  bool deletes_tags = false;  // with empty `tags`: the action is s3:DeleteObjectTagging
  bool bypass_governance = false;
  const metadata::Version* seen =
      nullptr;  // the version that the caller has looked up; nullptr: the one that the reference names
};

struct Removal {
  Removal() = default;
  ObjectRef object;
  std::optional<metadata::Preconditions> conditions;
  std::optional<std::uint64_t> if_size;
  std::optional<WallMicros> if_modified;
  std::optional<Stamp> replica;  // of a single removal without version and conditions: the marker is a replica
  // On a disk: what is deleted with the same 16 bytes is one item of the trash. With them, a folder must be empty, and the folder
  // that loses its last child stays.
  std::string deletion;
  bool purges = false;         // of a version on a disk: kChangedMeanwhile unless its file is deleted, and stays so
  bool if_noncurrent = false;  // of a version: kChangedMeanwhile if it is the current one
};

struct RemoveOptions {
  RemoveOptions() = default;
  bool bypass_governance = false;
  std::string mfa;                       // "SERIAL CODE", for buckets with MFA delete
  bool marker_fails_conditions = false;  // PreconditionFailed, and not "deleted already", if a delete marker is current
};

// The version that was removed, or the delete marker that was added. Absent: there was nothing to remove.
using Removed = std::optional<metadata::Version>;

class Objects {
 public:
  explicit Objects(const Backend& backend) : backend_(backend) {}

  // Whether the caller may do an action to the key, or to the bucket if the key is empty. For what a response shows only to some
  // callers; `version` supplies the object's tags to policies.
  bool allows(const Call& call, std::string_view action, std::string_view key, const metadata::Version* version = nullptr) const;
  // The same for a key of any bucket. denies_in() is true only for a Deny statement.
  bool allows_in(const Call& call, const KnownBucket& bucket, std::string_view action, std::string_view key,
                 const TagSet& tags) const;
  bool denies_in(const Call& call, const KnownBucket& bucket, std::string_view action, std::string_view key) const;
  // Authorizes an action on an object ahead of the operation.
  task<Outcome<>> authorize(const Call& call, std::string_view action, const ObjectRef& object) const;

  // A version as it is stored, for a caller that may do `action` to it. No link is resolved, and no key is needed.
  task<Outcome<metadata::Object>> inspect(const Call& call, std::string_view action, const ObjectRef& object,
                                          const ReadOptions& options) const;
  // The current version as it is stored, for a caller that may write or delete it by `action`, and so needs no right to list to
  // learn that it is missing. Absent if there is none, or if it has expired and `hide_expired` is set.
  task<Outcome<std::optional<metadata::Version>>> find_changeable(const Call& call, std::string_view action,
                                                                  const std::string& key, bool hide_expired = true) const;
  // Needs s3:GetObject, also for each target of a link.
  task<Outcome<OpenObject>> open(const Call& call, const ObjectRef& object, const ReadOptions& options) const;
  // The same into a new OpenObject of the caller's, which spares small requests the moves of its records. `action` may add a
  // second one, such as s3:GetObjectAttributes.
  task<Outcome<>> open_into(OpenObject& out, const Call& call, const ObjectRef& object, const ReadOptions& options,
                            std::string_view action = {}) const;
  task<Outcome<OpenObject>> open(const Call& call, const Source& source) const;
  // Opens the content of a link of `bucket` that another call has opened as it is stored. Only its targets are authorized.
  task<Outcome<OpenObject>> resolve(const Call& call, const KnownBucket& bucket, metadata::Object link) const;
  // The range must lie inside the object. May be called repeatedly; `call` and `object` must outlive the reader.
  // kReplacedMeanwhile: open the object again.
  task<Outcome<std::unique_ptr<Reader>>> read(const Call& call, const OpenObject& object, ByteRange range) const;
  // The same for one read, without a copy of the manifest, which it takes out of `object`.
  task<Outcome<std::unique_ptr<Reader>>> read_once(const Call& call, OpenObject& object, ByteRange range) const;

  task<Outcome<Stored>> put(const Call& call, const std::string& key, Body& body, const WriteOptions& options) const;
  // The object that an append at `offset` would extend; absent if there is none and `offset` is 0.
  task<Outcome<std::optional<metadata::Version>>> find_appendable(const Call& call, const std::string& key,
                                                                  std::uint64_t offset) const;
  // Only the conditions and the encryption of `options` count.
  task<Outcome<Stored>> append(const Call& call, const std::string& key, metadata::Version existing, Body& body,
                               const WriteOptions& options) const;
  // Shares the source's blocks where the encryption and storage class allow it.
  task<Outcome<Stored>> copy(const Call& call, const Source& source, const std::string& key, const CopyOptions& options) const;
  task<Outcome<metadata::Version>> rename(const Call& call, const std::string& from, const std::string& to,
                                          const RenameOptions& options) const;
  task<Outcome<>> update(const Call& call, const ObjectRef& object, const Change& change) const;
  task<Outcome<Removed>> remove(const Call& call, const Removal& removal, const RemoveOptions& options) const;
  // In one commit, with a result for each of at most 1,000 keys. Fails as a whole if a caller of another tenant may delete none.
  task<Outcome<std::vector<Outcome<Removed>>>> remove(const Call& call, const std::vector<Removal>& removals,
                                                      const RemoveOptions& options) const;

  // The request's bucket is filled in here. A page is `broken_off` only if `may_break_off`, after Options::list_patience.
  task<Outcome<metadata::ObjectPage>> list(const Call& call, metadata::ListRequest request, bool may_break_off) const;
  task<Outcome<metadata::VersionPage>> list_versions(const Call& call, metadata::ListVersionsRequest request) const;
  // Whether all blocks of a version that is being restored are on the drives.
  task<Outcome<bool>> is_restored(const Call& call, const metadata::Object& object) const;
  // The encryption of a version that is described and not read.
  Encryption encryption_of(const Call& call, const metadata::Version& version) const;

 private:
  const Backend& backend_;
};

}  // namespace gabion::gateway::objects
