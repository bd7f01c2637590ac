#include "gateway/s3/catalog.h"

#include "common/log.h"
#include "gateway/policy/policy.h"
#include "gateway/s3/access.h"
#include "gateway/s3/acl.h"
#include "gateway/s3/names.h"
#include "gateway/s3/request_payment.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

// As AWS passes it on from KMS: https://docs.aws.amazon.com/kms/latest/APIReference/CommonErrors.html
constexpr ErrorCode kKmsDisabled{"KMS.DisabledException", 400, "The key is disabled."};

S3Error no_such_bucket(std::string name) { return S3Error(kNoSuchBucket).with("BucketName", std::move(name)); }

// A listing shows neither old versions nor markers.
S3Error not_empty(const Request& request) {
  S3Error out = S3Error(kBucketNotEmpty).with("BucketName", request.target.bucket);
  if (keeps_versions(request.bucket.record)) out.message += ". You must delete all versions in the bucket.";
  return out;
}

// A delete marker has nothing that could be changed.
S3Error is_deleted(const Request& request) {
  return S3Error(kMethodNotAllowed).with("Method", request.head.method).with("ResourceType", "DeleteMarker");
}

// Whether the failure of a commit leaves open if it happened.
bool is_unknown(const Error& error) { return error.code == Errc::unknown_outcome; }

// A policy that cannot be read any more denies everything: the tenant's root can replace it.
iam::PolicyPtr read_policy(std::string_view text) {
  constexpr std::string_view kDenyAll = R"({"Statement":{"Effect":"Deny","Principal":"*","Action":"*","Resource":"*"}})";
  auto policy = policy::parse(text, policy::Kind::resource);
  if (policy) return *policy;
  LOG(warn, "s3", "the policy of a bucket cannot be read, so it denies everything", field("error", policy.error().message));
  return *policy::parse(kDenyAll, policy::Kind::resource);
}

task<Result<void>> read_access(const Service& service, Context ctx, KnownBucket& bucket) {
  BucketDocuments& documents = service.documents;
  const metadata::Bucket& record = bucket.record;
  CO_TRY(bucket.policy, co_await documents.find(ctx, record, metadata::DOCUMENT_POLICY, &read_policy));
  CO_TRY(const auto block, co_await documents.find(ctx, record, metadata::DOCUMENT_PUBLIC_ACCESS, &decode_public_access_block));
  if (block) bucket.block = *block;
  CO_TRY(const auto ownership, co_await documents.find(ctx, record, metadata::DOCUMENT_OWNERSHIP, &decode_ownership));
  if (ownership) bucket.ownership = *ownership;
  if (bucket.ownership == Ownership::bucket_owner_enforced) co_return Result<void>();
  CO_TRY(bucket.acl, co_await documents.find(ctx, record, metadata::DOCUMENT_ACL, &decode_acl));
  co_return Result<void>();
}

}  // namespace

S3Error failure(const Request& request, const Error& error) {
  // Below, nothing but the key that data is under denies anything.
  if (error.code == Errc::denied) return S3Error(kKmsDisabled, error.message);
  // A client that was too slow hears so from its payload. Here it was drives or nodes that did not answer in time.
  S3Error out = error.code == Errc::deadline ? S3Error(kServiceUnavailable) : to_s3(error);
  if (out.code->status >= 500) {
    LOG(warn, "s3", "a request failed", field("request_id", request.exchange.request_id()),
        field("code", to_string(error.code)), field("error", error.message));
  }
  return out;
}

task<S3Result<KnownBucket>> find_bucket(const Service& service, const Request& request, std::string name,
                                        std::string_view owner_header) {
  const iam::Identity* who = request.authentication.identity.get();
  const std::string_view tenant = who ? std::string_view(who->tenant) : iam::kDefaultTenant;
  auto found = co_await service.metadata.bucket(request.context, bucket_record(service.credentials, name, tenant));
  if (!found && found.error().code != Errc::not_found) co_return failure(request, found.error());
  if (!found) {
    const std::string_view named = parse_bucket_name(name, tenant).tenant;
    const iam::TenantTraits theirs = service.credentials.traits(named);
    const bool may_know = (who || theirs.shares_names) && theirs.names == service.credentials.traits(tenant).names;
    co_return may_know ? no_such_bucket(std::move(name)) : S3Error(kAccessDenied);
  }
  const iam::TenantTraits owner = service.credentials.traits(found->owner());
  // The access logs of the time before a suspension would be lost otherwise.
  if (owner.suspended && !(request.service && request.service->name == kLogService)) co_return S3Error(kAccessDenied);
  const std::string* expected = request.find_header(owner_header);
  if (expected && *expected != found->owner()) co_return S3Error(kAccessDenied);
  CO_CHECK(check_payer(request, *found));
  KnownBucket out;
  out.record = std::move(*found);
  if (out.record.documents_size() != 0) {
    if (const auto access = service.documents.access(out.record)) {
      static_cast<BucketAccess&>(out) = *access;
    } else {
      CO_CHECK(answered(request, co_await read_access(service, request.context, out)));
      service.documents.keep_access(out.record, out);
    }
  }
  if (!owner.public_access.empty()) out.block.add(*decode_public_access_block(owner.public_access));
  co_return out;
}

task<S3Result<metadata::Object>> find_object(const Service& service, const Request& request, const KnownBucket& bucket,
                                             std::string key, metadata::Metadata::With with) {
  auto found = co_await service.metadata.object(request.context, bucket.record.id(), key, with);
  CO_CHECK(admit_to_found(service, request, bucket, key, found));
  co_return *std::move(found);
}

S3Result<> admit_to_found(const Service& service, const Request& request, const KnownBucket& bucket, const std::string& key,
                          const Result<metadata::Object>& found) {
  if (!found && found.error().code != Errc::not_found) return failure(request, found.error());
  const bool is_there = found && !found->version.delete_marker();
  if (is_there) return authorize_object(service, request, bucket, bucket.undecided, key, found->version);
  TRY_OK(authorize_absence(service, request, bucket, key));
  return no_such_key(key);
}

task<S3Result<>> set_document(const Service& service, const Request& request, metadata::DocumentKind kind, std::string content) {
  metadata::Command command;
  auto& document = *command.mutable_set_document();
  document.set_bucket(request.bucket.record.id());
  document.set_kind(kind);
  document.set_content(std::move(content));
  CO_CHECK(co_await commit(service, request, std::move(command)));
  co_return S3Result<>();
}

task<S3Result<metadata::CommandResult>> commit(const Service& service, const Request& request,
                                               metadata::Command command) {
  auto result = co_await service.metadata.commit(request.context, std::move(command));
  if (!result) co_return failure(request, result.error());
  if (result->outcome() != metadata::APPLIED) co_return refusal(request, *result);
  co_return *std::move(result);
}

task<S3Result<metadata::CommandResult>> commit_written(const Service& service, const Request& request,
                                                       metadata::Command command,
                                                       std::unique_ptr<data::Writer> writer) {
  auto result = co_await service.metadata.commit(request.context, std::move(command));
  release_if_committed(writer.get(), result);
  if (!result) co_return failure(request, result.error());
  if (result->outcome() != metadata::APPLIED) co_return refusal(request, *result);
  co_return *std::move(result);
}

void release_if_committed(data::Writer* writer, const Result<metadata::CommandResult>& result) {
  const bool may_have_happened = result ? result->outcome() == metadata::APPLIED : is_unknown(result.error());
  if (writer && may_have_happened) writer->release();
}

S3Error refusal(const Request& request, const metadata::CommandResult& result) {
  switch (result.outcome()) {
    case metadata::NO_SUCH_BUCKET: return no_such_bucket(request.target.bucket);
    case metadata::NO_SUCH_KEY:
      return result.detail().empty() ? no_such_key(request.target.key) : is_deleted(request);
    case metadata::NO_SUCH_VERSION:
      return result.detail().empty() ? S3Error(kNoSuchVersion).with("Key", request.target.key) : is_deleted(request);
    case metadata::LOCKED: return S3Error(kAccessDenied, "Access Denied because object protected by object lock.");
    case metadata::NO_SUCH_UPLOAD: return no_such_upload(request);
    case metadata::BUCKET_EXISTS: return S3Error(kBucketAlreadyExists).with("BucketName", request.target.bucket);
    case metadata::BUCKET_NOT_EMPTY: return not_empty(request);
    case metadata::PRECONDITION_FAILED: return S3Error(kPreconditionFailed).with("Condition", result.detail());
    case metadata::INVALID_PART:
      return S3Error(kInvalidPart)
          .with("UploadId", std::string(request.parameter("uploadId")))
          .with("PartNumber", std::to_string(result.part()));
    case metadata::CONDITION_CONFLICT:
      return S3Error(kConditionalRequestConflict)
          .with("Condition", result.detail())
          .with("Key", request.target.key);
    case metadata::SOURCE_GONE:
    case metadata::MOVED:
    case metadata::STALE: return S3Error(kServiceUnavailable);
    default: return S3Error(kInternalError);
  }
}

S3Error no_such_key(std::string key) { return S3Error(kNoSuchKey).with("Key", std::move(key)); }

S3Error no_such_upload(const Request& request) {
  return S3Error(kNoSuchUpload).with("UploadId", std::string(request.parameter("uploadId")));
}

}  // namespace gabion::gateway::s3
