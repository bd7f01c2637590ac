#include "gateway/objects/rules/replicas.h"

#include <algorithm>

#include "gateway/objects/disk_restore.h"
#include "gateway/objects/rules/new_version.h"
#include "metadata/metadata.h"

namespace gabion::gateway::objects {
namespace {

constexpr int kReplicaAttempts = 8;  // while others write the key
// Later versions of the key could not have an earlier time.
constexpr WallMicros kReplicaAheadMax = 3'600'000'000;

constexpr s3::ErrorCode kReplicaExists{"ReplicaExists", 409, "The bucket already has this version."};
constexpr s3::ErrorCode kReplicaSuperseded{"ReplicaSuperseded", 409, "The bucket has a later version of this key."};
// With this status, every release lists the version as failed and does not retry it.
constexpr s3::ErrorCode kReplicaUndone{"ReplicaUndone", 400,
                                       "A restore of the target has undone this change, so it is left out. Delete this version; "
                                       "if you want the change, first repeat it."};
constexpr s3::ErrorCode kReplicaNeedsVersioning{"InvalidBucketState", 409,
                                                "A bucket accepts replicas only while its versioning is enabled."};

// Without a sequence if the key has none. Finding a delete marker takes a listing, so it is done only on request.
task<Outcome<metadata::Version>> newest_version(const Backend& backend, const Call& call, std::string_view key, bool or_marker) {
  const metadata::BucketId bucket = call.bucket.record.id();
  VersionId id;
  if (or_marker) {
    metadata::ListVersionsRequest request;
    request.bucket = bucket;
    request.prefix = key;
    request.limit = 1;
    CO_TRY(const auto page, answered(call, co_await read_listing(backend, call, std::move(request))));
    if (!page.versions.empty() && page.versions.front().key == key) id = page.versions.front().version_id;
  }
  auto found = co_await read_version(backend, call, call.bucket, key, id, With::version);
  if (found) co_return std::move(found->version);
  if (found.error().code != Errc::not_found) co_return failure(call, found.error());
  co_return metadata::Version();
}

// A free sequence between the versions that were written just before and just after the replica.
task<Outcome<std::uint64_t>> place_in_history(const Backend& backend, const Call& call, std::string_view key,
                                              const metadata::Version& replica) {
  constexpr std::uint64_t kStride = 4;  // leaves gaps for replicas that arrive out of order
  metadata::ListVersionsRequest request;
  request.bucket = call.bucket.record.id();
  request.prefix = key;
  CO_TRY(const auto page, answered(call, co_await read_listing(backend, call, std::move(request))));
  VersionId newer, older;
  bool has_all = !page.truncated;
  for (const metadata::ListedVersion& listed : page.versions) {
    has_all = has_all || listed.key != key;
    if (listed.key != key) break;
    if (listed.modified == replica.modified_us() && listed.etag == replica.etag()) co_return Failure(kReplicaExists);
    if (!older) (listed.modified > replica.modified_us() ? newer : older) = listed.version_id;
  }
  if (!newer || (!older && !has_all)) co_return Failure(kReplicaSuperseded);
  CO_TRY(const auto above, answered(call, co_await read_version(backend, call, call.bucket, key, newer, With::version)));
  // Below any other version, a sequence may be the id of one that was deleted.
  if (!above.version.source().replica()) co_return Failure(kReplicaSuperseded);
  const std::uint64_t high = above.version.sequence();
  std::uint64_t low = high - std::min(high, metadata::kSequencesBelowReplica);
  if (older) {
    CO_TRY(const auto below, answered(call, co_await read_version(backend, call, call.bucket, key, older, With::version)));
    low = std::max(low, below.version.sequence());
  }
  if (low + 1 >= high) co_return Failure(kReplicaSuperseded);
  co_return low + std::min(kStride, (high - low) / 2);
}

}  // namespace

Outcome<> mark_replica(const Backend& backend, const Call& call, std::string_view key, const Stamp& stamp,
                       metadata::Version& version) {
  const metadata::Bucket& bucket = call.bucket.record;
  TRY_OK(authorize(backend, call, call.bucket, version.delete_marker() ? "s3:ReplicateDelete" : "s3:ReplicateObject", key));
  if (metadata::is_disk(bucket.id())) return Failure(kNotOnDisks, "A disk accepts no replicas.");
  if (bucket.versioning() != metadata::VERSIONING_ENABLED) return Failure(kReplicaNeedsVersioning);
  if (stamp.time > backend.clock.wall() + kReplicaAheadMax) {
    return Failure(s3::kInvalidArgument, "The replica's time is more than an hour ahead of this server's clock.");
  }
  version.set_modified_us(stamp.time);
  version.mutable_source()->set_origin(stamp.origin);
  version.mutable_source()->set_version(stamp.version);
  version.mutable_source()->set_replica(true);
  return {};
}

task<Outcome<metadata::CommandResult>> commit_replica(const Backend& backend, const Call& call, metadata::Command command,
                                                      Subject subject, data::Writer* writer) {
  const metadata::BucketId bucket = call.bucket.record.id();
  const bool is_put = command.has_put_object();
  const metadata::Version& replica = is_put ? command.put_object().version() : command.complete_upload().version();
  const Stamp stamp = stamp_of(call.version_ids, bucket, replica);
  metadata::Imported& imported =
      is_put ? *command.mutable_put_object()->mutable_imported() : *command.mutable_complete_upload()->mutable_imported();
  const bool was_undone =
      call.bucket.restore &&
      is_undone_replica(*call.bucket.restore, stamp_of(call.version_ids, bucket, {}).origin, subject.key, stamp);
  for (int attempt = 0; attempt < kReplicaAttempts; ++attempt) {
    CO_TRY(const metadata::Version newest, co_await newest_version(backend, call, subject.key, attempt != 0 || was_undone));
    if (stamp_of(call.version_ids, bucket, newest).names_same_version(stamp)) co_return Failure(kReplicaExists);
    imported.clear_noncurrent_sequence();
    if (newest.modified_us() > stamp.time) {
      CO_TRY(const std::uint64_t sequence, co_await place_in_history(backend, call, subject.key, replica));
      imported.set_noncurrent_sequence(sequence);
    } else if (was_undone) {
      co_return Failure(kReplicaUndone);
    }
    imported.set_after(newest.sequence());
    CO_TRY(auto result, co_await try_commit(backend, call, command, writer));
    if (result.outcome() == metadata::APPLIED) co_return result;
    if (result.outcome() != metadata::STALE || result.detail() != "after") co_return refusal(call, result, subject);
  }
  co_return Failure(kChangedMeanwhile);
}

task<Outcome<metadata::Version>> add_replica_marker(const Backend& backend, const Call& call, const std::string& key,
                                                    const Stamp& stamp) {
  CO_CHECK(check_new_key(key));
  metadata::Command command;
  metadata::PutObject& put = *command.mutable_put_object();
  put.set_bucket(call.bucket.record.id());
  put.set_key(key);
  put.set_versioning(call.bucket.record.versioning());
  put.mutable_version()->set_delete_marker(true);
  CO_CHECK(mark_replica(backend, call, key, stamp, *put.mutable_version()));
  set_origin(call, metadata::CAUSE_PLAIN, command);
  CO_TRY(const auto result, co_await commit_replica(backend, call, std::move(command), {key}));
  co_return result.version();
}

}  // namespace gabion::gateway::objects
