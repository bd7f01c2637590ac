// Lookups and commits in the metadata on behalf of a call, with their errors translated. References must outlive the tasks.
#pragma once

#include <string>

#include "gateway/objects/rules/access.h"

namespace gabion::gateway::objects {

// For co_await expressions that yield Result.
template <class T>
Outcome<T> answered(const Call& call, Result<T> result) {
  if (!result) return failure(call, result.error());
  if constexpr (std::is_void_v<T>) return {};
  else return *std::move(result);
}

// A bucket with the settings that decide who may use it; nothing is authorized yet. The bucket of a suspended tenant is refused
// like a private one. `out` is filled in place, as moving records is slow; on failure it is unchanged.
task<Outcome<>> find_bucket(const Backend& backend, const Call& call, const BucketRef& ref, KnownBucket& out);
// Fills in those settings from the bucket's documents.
task<Outcome<>> read_settings(const Backend& backend, const Call& call, KnownBucket& bucket, const iam::TenantTraits& owner);
std::shared_ptr<const Container> decode_container(std::string_view text);

// InvalidArgument for a name that no version has, also for all but "null" in a bucket that never kept versions.
// An imported version also has the name that it had at its source. Finding that takes a read for each version of the key.
task<Outcome<VersionId>> resolve_version(const Backend& backend, const Call& call, const KnownBucket& bucket,
                                         const ObjectRef& object);
// What policies see as s3:versionid.
std::optional<std::string> version_fact(const Call& call, const VersionId& version);

// Reads a version as it is, which may be a delete marker.
task<Result<metadata::Object>> read_version(const Backend& backend, const Call& call, const KnownBucket& bucket,
                                            std::string_view key, const VersionId& version, With with);
// Pages of a listing, without any authorization. The versions are those of Call::bucket.
task<Result<metadata::ObjectPage>> read_listing(const Backend& backend, const Call& call, const KnownBucket& bucket,
                                                metadata::ListRequest request);
task<Result<metadata::VersionPage>> read_listing(const Backend& backend, const Call& call, metadata::ListVersionsRequest request);
// Of a key that is not there: whether it was deleted, which costs another read.
task<std::optional<metadata::Version>> find_delete_marker(const Backend& backend, const Call& call, const std::string& key);
// Authorizes what read_version() has found, with the `undecided` actions of admit_to_key(). NoSuchKey or NoSuchVersion, but
// AccessDenied for a caller who may not list the key. A delete marker passes only if it was named.
Outcome<> admit_to_found(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions undecided,
                         std::string_view key, const VersionId& version, const Result<metadata::Object>& found);
// Both of them.
task<Outcome<metadata::Object>> look_up(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions undecided,
                                        std::string_view key, const VersionId& version, With with);
// The current version in Call::bucket, without any authorization; absent if there is none.
task<Outcome<std::optional<metadata::Version>>> current_version(const Backend& backend, const Call& call, std::string_view key);

// Notes in the command who asks for the change, if the bucket has notifications.
void set_origin(const Call& call, metadata::Cause cause, metadata::Command& command);

// What a command is about, for its errors.
struct Subject {
  std::string_view key = {};
  std::string_view upload_id = {};
};

// Commits, and returns every refusal as an error. The blocks of `writer` (may be nullptr) stay its own to remove only if the
// change certainly did not happen.
task<Outcome<metadata::CommandResult>> commit(const Backend& backend, const Call& call, metadata::Command command,
                                              Subject subject = {}, data::Writer* writer = nullptr);
// The same, but refusals are left to the caller.
task<Outcome<metadata::CommandResult>> try_commit(const Backend& backend, const Call& call, metadata::Command command,
                                                  data::Writer* writer = nullptr);
// What an outcome other than APPLIED means to the client.
Failure refusal(const Call& call, const metadata::CommandResult& result, Subject subject = {});

Failure no_such_key(std::string_view key);
Failure no_such_upload(std::string_view id);
Failure is_delete_marker(const Call& call);

}  // namespace gabion::gateway::objects
