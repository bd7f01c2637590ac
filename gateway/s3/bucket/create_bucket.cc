// CreateBucket: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html
#include <algorithm>

#include "common/text.h"
#include "gateway/iam/record_names.h"
#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/limits.h"
#include "gateway/s3/names.h"
#include "gateway/s3/new_access.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/owner.h"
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

// For questions about a bucket that is still to be made.
KnownBucket planned_bucket(const Service& service, const std::string& name, const std::string& tenant) {
  KnownBucket out;
  out.record.set_name(bucket_record(service.credentials, name, tenant));
  out.record.set_owner(tenant);
  const std::string block = service.credentials.traits(tenant).public_access;
  if (!block.empty()) out.block = *decode_public_access_block(block);
  return out;
}

// A bucket that is made with ACLs or the right to have them needs permission for these, too.
S3Result<NewBucketAccess> plan_access(const Service& service, const Request& request, KnownBucket bucket) {
  const std::string& tenant = bucket.record.owner();
  TRY(auto access, read_bucket_access(service, request, tenant));
  bucket.ownership = access.ownership;
  TRY_OK(check_acl(bucket, access.acl));
  if (!access.acl.is_private_to(tenant)) TRY_OK(authorize(service, request, bucket, "s3:PutBucketAcl", {}));
  if (request.has_header("x-amz-object-ownership")) {
    TRY_OK(authorize(service, request, bucket, "s3:PutBucketOwnershipControls", {}));
  }
  return access;
}

void add_document(metadata::CreateBucket& create, metadata::DocumentKind kind, std::string content) {
  metadata::Document& document = *create.add_documents();
  document.set_kind(kind);
  document.set_content(std::move(content));
}

void add_access(metadata::CreateBucket& create, const NewBucketAccess& access) {
  if (access.ownership == Ownership::bucket_owner_enforced) return;
  add_document(create, metadata::DOCUMENT_OWNERSHIP, std::string(name_of(access.ownership)));
  if (!access.acl.is_private_to(create.owner())) add_document(create, metadata::DOCUMENT_ACL, access.acl.encode());
}

// Whether a private bucket is all that is asked for, and this is one by its ACL: success then promises nothing that is not so.
bool is_as_asked(const Request& request, const metadata::Bucket& bucket, const NewBucketAccess& access) {
  return !request.has_header("x-amz-object-ownership") && access.acl.is_private_to(bucket.owner()) &&
         document_revision(bucket, metadata::DOCUMENT_ACL) == 0;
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
  const KnownBucket planned = planned_bucket(service, name, tenant);
  if (!wanted.tags.empty()) CO_CHECK(authorize(service, request, planned, "s3:PutBucketTagging", {}));
  if (locks) {
    CO_CHECK(authorize(service, request, planned, "s3:PutBucketObjectLockConfiguration", {}));
    CO_CHECK(authorize(service, request, planned, "s3:PutBucketVersioning", {}));
  }
  CO_TRY(const auto access, plan_access(service, request, planned));

  metadata::Command command;
  metadata::CreateBucket& create = *command.mutable_create_bucket();
  create.set_name(planned.record.name());
  create.set_owner(tenant);
  create.set_maker(writer_of(request));
  create.set_account(iam::owner_record(request.authentication.identity->account));
  create.set_object_lock(locks);
  add_access(create, access);
  if (!wanted.tags.empty()) add_document(create, metadata::DOCUMENT_TAGGING, tagging_xml(wanted.tags));
  auto result = co_await commit_new_bucket(service, request, std::move(command));
  if (!result) co_return result.error();
  if (result->outcome() == metadata::BUCKET_EXISTS && result->bucket().owner() == tenant) {
    const bool will_do = !locks && wanted.tags.empty() && is_as_asked(request, result->bucket(), access);
    if (!service.options.create_again || !will_do) co_return S3Error(kBucketAlreadyOwnedByYou).with("BucketName", name);
    result->set_outcome(metadata::APPLIED);
  }
  if (result->outcome() == metadata::STALE) co_return S3Error(kAccessDenied);  // the tenant was deleted meanwhile
  if (result->outcome() != metadata::APPLIED) co_return refusal(request, *result);
  request.bucket.record = std::move(*result->mutable_bucket());
  request.exchange.set_header("Location", "/" + name);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
