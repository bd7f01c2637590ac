#include "gateway/objects/rules/catalog.h"

#include "common/log.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/disks/locks.h"
#include "gateway/objects/disks/roles.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/disks/shares.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/objects/versions.h"
#include "gateway/policy/account_number.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::objects {
namespace {

Failure no_such_bucket(std::string name) { return Failure(s3::kNoSuchBucket).with("BucketName", std::move(name)); }

// A listing shows neither old versions nor markers.
Failure not_empty(const Call& call) {
  Failure out = Failure(s3::kBucketNotEmpty).with("BucketName", call.bucket.shown);
  if (keeps_versions(call.bucket.record)) out.message += ". You must delete all versions in the bucket.";
  return out;
}

// A policy that cannot be read any more denies everything: the tenant's root can replace it.
iam::PolicyPtr read_policy(std::string_view text) {
  constexpr std::string_view kDenyAll = R"({"Statement":{"Effect":"Deny","Principal":"*","Action":"*","Resource":"*"}})";
  auto policy = policy::parse(text, policy::Kind::resource);
  if (policy) return *policy;
  LOG(warn, "s3", "the policy of a bucket cannot be read, so it denies everything", field("error", policy.error().message));
  return *policy::parse(kDenyAll, policy::Kind::resource);
}

task<Result<std::shared_ptr<const BucketAccess>>> read_access(const Backend& backend, Context ctx,
                                                              const metadata::Bucket& record) {
  BucketDocuments& documents = backend.documents;
  BucketAccess bucket;
  CO_TRY(bucket.policy, co_await documents.find(ctx, record, metadata::DOCUMENT_POLICY, &read_policy));
  CO_TRY(const auto block, co_await documents.find(ctx, record, metadata::DOCUMENT_PUBLIC_ACCESS, &decode_public_access_block));
  if (block) bucket.block = *block;
  CO_TRY(const auto ownership, co_await documents.find(ctx, record, metadata::DOCUMENT_OWNERSHIP, &decode_ownership));
  if (ownership) bucket.ownership = *ownership;
  CO_TRY(bucket.container, co_await documents.find(ctx, record, metadata::DOCUMENT_SWIFT, &decode_container));
  CO_TRY(bucket.members, co_await documents.find(ctx, record, metadata::DOCUMENT_MEMBERS, &decode_members));
  CO_TRY(bucket.restore, co_await documents.find(ctx, record, metadata::DOCUMENT_RESTORE, &decode_disk_restore));
  if (bucket.ownership != Ownership::bucket_owner_enforced) {
    CO_TRY(bucket.acl, co_await documents.find(ctx, record, metadata::DOCUMENT_ACL, &decode_acl));
  }
  documents.keep_access(record, bucket);
  co_return std::make_shared<const BucketAccess>(std::move(bucket));
}

// A bucket without documents needs no lookup. nullptr: its documents must be read.
std::shared_ptr<const BucketAccess> cached_access(const Backend& backend, const metadata::Bucket& record) {
  static const BucketAccess kPrivate;
  if (record.documents_size() == 0) return {std::shared_ptr<void>(), &kPrivate};
  return backend.documents.access(record);
}

void set_access(KnownBucket& bucket, const BucketAccess& access, const iam::TenantTraits& owner) {
  static_cast<BucketAccess&>(bucket) = access;
  if (!owner.public_access.empty()) bucket.block.add(*decode_public_access_block(owner.public_access));
  bucket.class_quotas = owner.class_quotas;
}

Outcome<> prepare_for_disk(const Call& call, metadata::Command& command) {
  TRY_OK(check_open_for(call.bucket, command));
  if (!call.token.empty()) add_token(call, command);
  if (call.identity) {
    command.mutable_origin()->set_author(call.visited_folder ? std::string(kVisitorAuthor) : call.identity->id);
  }
  if (call.undoes) command.mutable_origin()->set_undoes(true);
  return call.bucket.share ? confine_command(call.bucket, command) : Outcome<>();
}

task<Result<VersionId>> find_imported_version(const Backend& backend, const Call& call, const KnownBucket& bucket,
                                              const ObjectRef& object) {
  metadata::ListVersionsRequest list;
  list.bucket = bucket.record.id();
  list.prefix = object.key;
  list.limit = 100;
  for (bool has_more = true; has_more;) {
    CO_TRY(const auto page, co_await backend.metadata.list_versions(lookup_context(call), list));
    has_more = page.truncated && page.next_key_marker == object.key;
    for (const metadata::ListedVersion& listed : page.versions) {
      if (listed.key != object.key) break;
      const VersionId id = listed.version_id;
      const auto found = co_await read_version(backend, call, bucket, object.key, id, With::version);
      if (!found && found.error().code != Errc::not_found) co_return found.error();
      if (found && !found->version.source().replica() && found->version.source().version() == *object.version) co_return id;
    }
    list.key_marker = page.next_key_marker;
    list.version_marker = page.next_version_marker;
  }
  // One of MinIO's is well formed, and names a version that is gone.
  const bool is_uuid = object.version->size() == 36 && std::ranges::count(*object.version, '-') == 4;
  co_return is_uuid ? VersionId(std::string(OpaqueIds::kBytes, '\0')) : VersionId();
}

task<Result<metadata::CommandResult>> send_command(const Backend& backend, const Call& call, metadata::Command&& command) {
  if (is_disk(call.bucket.record)) return commit_unless_locked(backend, call, std::move(command));
  return backend.metadata.commit(call.context, std::move(command));
}

}  // namespace

// Settings that cannot be read grant nothing.
std::shared_ptr<const Container> decode_container(std::string_view text) {
  auto out = std::make_shared<Container>();
  if (!out->ParseFromArray(text.data(), static_cast<int>(text.size()))) out->Clear();
  return out;
}

task<Outcome<>> read_settings(const Backend& backend, const Call& call, KnownBucket& bucket, const iam::TenantTraits& owner) {
  auto access = cached_access(backend, bucket.record);
  if (!access) {
    CO_TRY(access, answered(call, co_await read_access(backend, call.context, bucket.record)));
  }
  set_access(bucket, *access, owner);
  co_return Outcome<>();
}

task<Outcome<>> find_bucket(const Backend& backend, const Call& call, const BucketRef& ref, KnownBucket& out) {
  const ClusterWait wait(backend, call);
  const iam::Identity* who = call.identity.get();
  const std::string_view tenant = who ? std::string_view(who->tenant) : iam::kDefaultTenant;
  const BucketName name{ref.tenant.empty() ? tenant : std::string_view(ref.tenant), ref.name};
  if (!is_in_scope(call, name.tenant, name.bucket)) co_return Failure(s3::kAccessDenied);
  if (!disk_of_share(name.bucket).empty() && who && (!ref.expected_owner || policy::is_account_of(*ref.expected_owner, tenant))) {
    CO_TRY(const bool is_share, co_await find_share(backend, call, name, out));
    if (is_share) co_return Outcome<>();
  }
  std::string shown = ref.tenant.empty() ? ref.name : ref.tenant + ":" + ref.name;
  auto found = co_await backend.metadata.bucket(call.context, bucket_record(backend.credentials, name));
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  if (!found) {
    const iam::TenantTraits theirs = backend.credentials.traits(name.tenant);
    const bool shares = (who || theirs.shares_names) && theirs.names == backend.credentials.traits(tenant).names;
    // So may a caller that the account's ACL lets list its buckets.
    const bool may_know = shares || authorize_in_tenant(backend, call, name.tenant, "s3:ListAllMyBuckets", {});
    co_return may_know ? no_such_bucket(std::move(shown)) : Failure(s3::kAccessDenied);
  }
  const iam::TenantTraits owner = backend.credentials.traits(found->owner());
  // The access logs of the time before a suspension would be lost otherwise.
  if (owner.suspended && !call.inspects && !(call.service && call.service->name == kLogService)) {
    co_return Failure(s3::kAccessDenied);
  }
  if (ref.expected_owner && !policy::is_account_of(*ref.expected_owner, found->owner())) co_return Failure(s3::kAccessDenied);
  if (requester_pays(call, *found) && (!who || !call.agrees_to_pay)) co_return Failure(s3::kAccessDenied);
  auto access = cached_access(backend, *found);
  if (!access) {
    CO_TRY(access, answered(call, co_await read_access(backend, call.context, *found)));
  }
  set_access(out, *access, owner);
  out.record = std::move(*found);
  out.shown = std::move(shown);
  out.share = nullptr;
  co_return Outcome<>();
}

std::optional<std::string> version_fact(const Call& call, const VersionId& version) {
  return version ? std::optional(version_text(call.version_ids, *version)) : std::nullopt;
}

task<Outcome<VersionId>> resolve_version(const Backend& backend, const Call& call, const KnownBucket& bucket,
                                         const ObjectRef& object) {
  const std::optional<std::string>& text = object.version;
  if (!text) co_return VersionId();
  VersionId id = parse_version_text(call.version_ids, *text);
  if (!id && !text->empty() && keeps_versions(bucket.record) && !is_disk(bucket.record)) {
    CO_TRY(id, answered(call, co_await find_imported_version(backend, call, bucket, object)));
  }
  if (id && (id->empty() || keeps_versions(bucket.record))) co_return id;
  const char* const problem = text->empty() ? "Version id cannot be the empty string" : "Invalid version id specified";
  co_return s3::invalid_argument(problem, "versionId", *text);
}

task<Result<metadata::Object>> read_version(const Backend& backend, const Call& call, const KnownBucket& bucket,
                                            std::string_view key, const VersionId& version, With with) {
  if (bucket.share) return read_in_share(backend, call, bucket, std::string(key), version, with);
  if (version) return backend.metadata.version(lookup_context(call), bucket.record.id(), std::string(key), *version, with);
  return backend.metadata.object(lookup_context(call), bucket.record.id(), std::string(key), with);
}

task<Result<metadata::ObjectPage>> read_listing(const Backend& backend, const Call& call, const KnownBucket& bucket,
                                                metadata::ListRequest request) {
  if (bucket.share) return list_in_share(backend, call, bucket, std::move(request));
  return backend.metadata.list_objects(lookup_context(call), std::move(request));
}

task<Result<metadata::VersionPage>> read_listing(const Backend& backend, const Call& call,
                                                 metadata::ListVersionsRequest request) {
  if (call.bucket.share) return list_in_share(backend, call, std::move(request));
  return backend.metadata.list_versions(lookup_context(call), std::move(request));
}

task<std::optional<metadata::Version>> find_delete_marker(const Backend& backend, const Call& call, const std::string& key) {
  metadata::ListVersionsRequest list;
  list.bucket = call.bucket.record.id();
  list.prefix = key;
  list.limit = 1;
  const auto page = co_await read_listing(backend, call, std::move(list));
  if (!page || page->versions.empty()) co_return std::nullopt;
  const metadata::ListedVersion& newest = page->versions.front();
  if (newest.key != key || !newest.delete_marker) co_return std::nullopt;
  metadata::Version marker;
  marker.set_version_id(newest.version_id);
  marker.set_delete_marker(true);
  marker.set_modified_us(newest.modified);
  co_return marker;
}

Outcome<> admit_to_found(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions undecided,
                         std::string_view key, const VersionId& version, const Result<metadata::Object>& found) {
  if (!found && found.error().code != Errc::not_found) return failure(call, found.error());
  const bool is_there = found && (version || !found->version.delete_marker());
  if (is_there) return authorize_object(backend, call, bucket, undecided, key, found->version);
  TRY_OK(authorize_absence(backend, call, bucket, key));
  if (!version) return no_such_key(key);
  return Failure(s3::kNoSuchVersion).with("Key", std::string(key)).with("VersionId", version_text(call.version_ids, *version));
}

task<Outcome<metadata::Object>> look_up(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions undecided,
                                        std::string_view key, const VersionId& version, With with) {
  auto found = co_await read_version(backend, call, bucket, key, version, with);
  CO_CHECK(admit_to_found(backend, call, bucket, undecided, key, version, found));
  co_return *std::move(found);
}

task<Outcome<std::optional<metadata::Version>>> current_version(const Backend& backend, const Call& call, std::string_view key) {
  const ClusterWait wait(backend, call);
  const VersionId current;
  auto found = co_await read_version(backend, call, call.bucket, key, current, With::version);
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  std::optional<metadata::Version> out;
  if (found && !found->version.delete_marker()) out = std::move(found->version);
  co_return out;
}

void set_origin(const Call& call, metadata::Cause cause, metadata::Command& command) {
  // A Listener may come at any time, and tells the ways to create an object apart.
  const bool creates = cause == metadata::CAUSE_POST || cause == metadata::CAUSE_COPY || cause == metadata::CAUSE_COMPLETE;
  if (creates) command.mutable_origin()->set_cause(cause);
  if (document_revision(call.bucket.record, metadata::DOCUMENT_NOTIFICATION) == 0) return;
  const Transport transport = call.transport();
  metadata::Origin& origin = *command.mutable_origin();
  origin.set_cause(cause);
  origin.set_principal(call.service ? call.service->name : call.identity ? "AWS:" + call.identity->id : "Anonymous");
  origin.set_source(std::string(address_of(transport.peer)));
  origin.set_request_id(std::string(transport.request_id));
  origin.set_host_id(std::string(transport.host_id));
}

task<Outcome<metadata::CommandResult>> commit(const Backend& backend, const Call& call, metadata::Command command,
                                              Subject subject, data::Writer* writer) {
  if (is_disk(call.bucket.record)) CO_CHECK(prepare_for_disk(call, command));
  auto result = co_await send_command(backend, call, std::move(command));
  if (result && call.bucket.share) confine_result(*call.bucket.share, *result);
  if (writer && data::may_have_committed(result)) writer->release();
  if (!result) co_return failure(call, result.error());
  if (result->outcome() != metadata::APPLIED) co_return refusal(call, *result, subject);
  co_return *std::move(result);
}

task<Outcome<metadata::CommandResult>> try_commit(const Backend& backend, const Call& call, metadata::Command command,
                                                  data::Writer* writer) {
  if (is_disk(call.bucket.record)) CO_CHECK(prepare_for_disk(call, command));
  auto result = co_await send_command(backend, call, std::move(command));
  if (result && call.bucket.share) confine_result(*call.bucket.share, *result);
  if (writer && data::may_have_committed(result)) writer->release();
  co_return answered(call, std::move(result));
}

Failure refusal(const Call& call, const metadata::CommandResult& result, Subject subject) {
  switch (result.outcome()) {
    case metadata::NO_SUCH_BUCKET: return no_such_bucket(call.bucket.shown);
    case metadata::NO_SUCH_KEY:
      return result.detail().empty() ? no_such_key(subject.key) : is_delete_marker(call);
    case metadata::NO_SUCH_VERSION:
      return result.detail().empty() ? Failure(s3::kNoSuchVersion).with("Key", std::string(subject.key)) : is_delete_marker(call);
    case metadata::LOCKED:
      if (is_disk(call.bucket.record)) return {kFileLocked, result.detail()};
      return Failure(s3::kAccessDenied, "Access Denied because object protected by object lock.");
    case metadata::NO_SUCH_UPLOAD: return no_such_upload(subject.upload_id);
    case metadata::BUCKET_EXISTS: return Failure(s3::kBucketAlreadyExists).with("BucketName", call.bucket.shown);
    case metadata::BUCKET_NOT_EMPTY: return not_empty(call);
    case metadata::PRECONDITION_FAILED: return Failure(s3::kPreconditionFailed).with("Condition", result.detail());
    case metadata::INVALID_PART:
      return Failure(s3::kInvalidPart)
          .with("UploadId", std::string(subject.upload_id))
          .with("PartNumber", std::to_string(result.part()));
    case metadata::CONDITION_CONFLICT:
      return Failure(s3::kConditionalRequestConflict)
          .with("Condition", result.detail())
          .with("Key", std::string(subject.key));
    case metadata::SOURCE_GONE:
    case metadata::MOVED: return Failure(s3::kServiceUnavailable);
    case metadata::STALE:
      if (result.detail() == "level") {
        return {s3::kNotImplemented, "This request needs a finished upgrade: run `gabion admin upgrade finish`."};
      }
      return Failure(call.state.compares_sequence ? s3::kPreconditionFailed : kChangedMeanwhile);
    default: return disk_refusal(result);
  }
}

Failure no_such_key(std::string_view key) { return Failure(s3::kNoSuchKey).with("Key", std::string(key)); }

Failure no_such_upload(std::string_view id) { return Failure(s3::kNoSuchUpload).with("UploadId", std::string(id)); }

Failure is_delete_marker(const Call& call) {
  return Failure(s3::kMethodNotAllowed).with("Method", std::string(call.transport().method)).with("ResourceType", "DeleteMarker");
}

}  // namespace gabion::gateway::objects
