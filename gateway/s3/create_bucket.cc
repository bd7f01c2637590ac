// CreateBucket: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html
#include <algorithm>

#include "common/text.h"
#include "gateway/iam/record_names.h"
#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/names.h"
#include "gateway/s3/new_access.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/request_bodies.h"
#include "gateway/s3/tags.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kCreationBytesMax = 64 * KiB;
constexpr std::string_view kLockHeader = "x-amz-bucket-object-lock-enabled";

// Whether it has the form of a region: "eu-west-1".
bool looks_like_region(std::string_view text) {
  return std::count(text.begin(), text.end(), '-') >= 2 && text.back() >= '0' && text.back() <= '9';
}

S3Result<> check_location(const std::string& constraint, const std::string& region) {
  if (constraint.empty() || constraint == region) return {};
  if (!looks_like_region(constraint) || constraint == "us-east-1") {
    return S3Error(kInvalidLocationConstraint).with("LocationConstraint", constraint);
  }
  return S3Error(kIllegalLocationConstraintException,
                 "The " + constraint +
                     " location constraint is incompatible for the region specific endpoint this request was sent to.");
}

S3Result<bool> wants_locks(const Request& request) {
  const std::string* text = request.find_header(kLockHeader);
  if (!text || equals_ignoring_case(*text, "false")) return false;
  if (equals_ignoring_case(*text, "true")) return true;
  return S3Error(kInvalidArgument).with("ArgumentName", std::string(kLockHeader)).with("ArgumentValue", *text);
}

// A bucket that was to lock its versions and does not would be taken for one that does: it goes again.
task<S3Result<>> enable_locks(const Service& service, const Request& request, metadata::Bucket bucket) {
  metadata::Command command;
  auto& set = *command.mutable_set_versioning();
  set.set_bucket(bucket.id());
  set.set_versioning(metadata::VERSIONING_ENABLED);
  set.set_object_lock(true);
  auto enabled = co_await commit(service, request, std::move(command));
  if (enabled) co_return S3Result<>();
  metadata::Command undo;
  undo.mutable_delete_bucket()->set_name(bucket.name());
  const auto undone = co_await service.metadata.commit(request.context, std::move(undo));
  if (!undone) failure(request, undone.error());
  co_return enabled.error();
}

// For questions about a bucket that is still to be made.
KnownBucket planned_bucket(const std::string& name, const std::string& tenant) {
  KnownBucket out;
  out.record.set_name(bucket_record(name, tenant));
  out.record.set_owner(tenant);
  return out;
}

// A bucket that is made with ACLs or the right to have them needs permission for these, too.
S3Result<NewBucketAccess> plan_access(const Service& service, const Request& request, const std::string& name,
                                      const std::string& tenant) {
  TRY(auto access, read_bucket_access(service, request, tenant));
  const KnownBucket bucket = planned_bucket(name, tenant);
  if (!access.acl.is_private_to(tenant)) TRY_OK(authorize(service, request, bucket, "s3:PutBucketAcl", {}));
  if (request.has_header("x-amz-object-ownership")) {
    TRY_OK(authorize(service, request, bucket, "s3:PutBucketOwnershipControls", {}));
  }
  return access;
}

// The bucket is private until this is done.
task<S3Result<>> set_access(const Service& service, const Request& request, NewBucketAccess access) {
  if (access.ownership == Ownership::bucket_owner_enforced) co_return S3Result<>();
  CO_CHECK(co_await set_document(service, request, metadata::DOCUMENT_OWNERSHIP, std::string(name_of(access.ownership))));
  if (access.acl.is_private_to(request.bucket.record.owner())) co_return S3Result<>();
  co_return co_await set_document(service, request, metadata::DOCUMENT_ACL, access.acl.encode());
}

}  // namespace

task<S3Result<>> create_bucket(const Service& service, Request& request) {
  const std::string& tenant = request.authentication.identity->tenant;
  const std::string name(parse_bucket_name(request.target.bucket, tenant).bucket);
  if (!is_valid_bucket_name(name)) co_return S3Error(kInvalidBucketName).with("BucketName", name);
  CO_TRY(const bool locks, wants_locks(request));
  PayloadOptions options;
  options.may_be_absent = true;
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, options));
  CO_TRY(auto body, co_await payload->read_all(kCreationBytesMax));
  CO_TRY(const auto wanted, parse_create_bucket(std::move(body)));
  CO_CHECK(check_location(wanted.location, service.options.region));
  if (!wanted.tags.empty()) CO_CHECK(authorize(service, request, planned_bucket(name, tenant), "s3:PutBucketTagging", {}));

  CO_TRY(auto access, plan_access(service, request, name, tenant));
  metadata::Command command;
  command.mutable_create_bucket()->set_name(bucket_record(name, tenant));
  command.mutable_create_bucket()->set_owner(tenant);
  command.mutable_create_bucket()->set_account(iam::owner_record(request.authentication.identity->account));
  auto result = co_await service.metadata.commit(request.context, std::move(command));
  if (!result) co_return failure(request, result.error());
  if (result->outcome() == metadata::BUCKET_EXISTS && result->bucket().owner() == tenant) {
    co_return S3Error(kBucketAlreadyOwnedByYou).with("BucketName", name);
  }
  if (result->outcome() == metadata::STALE) co_return S3Error(kAccessDenied);  // the tenant was deleted meanwhile
  if (result->outcome() != metadata::APPLIED) co_return refusal(request, *result);
  if (locks) CO_CHECK(co_await enable_locks(service, request, result->bucket()));
  request.bucket.record = std::move(*result->mutable_bucket());
  CO_CHECK(co_await set_access(service, request, std::move(access)));
  if (!wanted.tags.empty()) {
    CO_CHECK(co_await set_document(service, request, metadata::DOCUMENT_TAGGING, tagging_xml(wanted.tags)));
  }
  request.exchange.set_header("Location", "/" + name);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
