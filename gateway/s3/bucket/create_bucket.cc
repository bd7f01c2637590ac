// CreateBucket: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html
#include <algorithm>

#include "common/text.h"
#include "gateway/iam/record_names.h"
#include "gateway/s3/access.h"
#include "gateway/s3/acl_request.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/locations.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/request_bodies.h"
#include "gateway/s3/tags.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kCreationBytesMax = 64 * KiB;
constexpr std::string_view kOwnershipHeader = "x-amz-object-ownership";
constexpr std::string_view kLockHeader = "x-amz-bucket-object-lock-enabled";

// Whether it has the form of a region: "eu-west-1".
bool looks_like_region(std::string_view text) {
  if (text == "EU") return true;
  return std::count(text.begin(), text.end(), '-') >= 2 && text.back() >= '0' && text.back() <= '9';
}

S3Result<> check_location(const std::string& constraint, const std::string& region) {
  if (constraint.empty() || constraint == region || (constraint == "EU" && region == "eu-west-1")) return {};
  // Only the endpoint of us-east-1 distinguishes an unknown region from another region.
  if (region == "us-east-1" && !looks_like_region(constraint)) {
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

S3Result<> read_bucket_access(const Service& service, const Request& request, objects::NewBucket& bucket) {
  if (const std::string* name = request.find_header(kOwnershipHeader)) {
    bucket.ownership = parse_ownership(*name);
    if (!bucket.ownership) {
      return S3Error(kInvalidArgument, "Invalid x-amz-object-ownership header: " + *name)
          .with("ArgumentName", std::string(kOwnershipHeader));
    }
  }
  if (service.options.ignores_acls || !has_acl_headers(request)) return {};
  const std::string& tenant = bucket.tenant.empty() ? request.identity->tenant : bucket.tenant;
  TRY(bucket.acl, read_acl_headers(service, request, AclOf::bucket, tenant, tenant));
  return {};
}

// Whether a private bucket is all that is asked for, and this is one by its ACL: success then promises nothing that is not so.
bool is_as_asked(const objects::NewBucket& asked, const metadata::Bucket& bucket) {
  return !asked.object_lock && asked.tags.empty() && !asked.ownership &&
         (!asked.acl || asked.acl->is_private_to(bucket.owner())) && document_revision(bucket, metadata::DOCUMENT_ACL) == 0;
}

}  // namespace

task<S3Result<>> create_bucket(const Service& service, Request& request) {
  const BucketName named = parse_bucket_name(request.target.bucket, {});
  objects::NewBucket bucket;
  bucket.tenant = named.tenant;
  bucket.name = named.bucket;
  const std::string& name = bucket.name;
  if (!is_valid_bucket_name(name)) co_return S3Error(kInvalidBucketName).with("BucketName", name);
  CO_TRY(bucket.object_lock, wants_locks(request));
  PayloadOptions options;
  options.may_be_absent = true;
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, options));
  CO_TRY(auto body, co_await payload->read_all(kCreationBytesMax));
  CO_TRY(const auto wanted, parse_create_bucket(std::move(body)));
  if (!service.options.any_region) CO_CHECK(check_location(wanted.location, service.options.region));
  if (!wanted.tags.empty()) bucket.tags = tagging_xml(wanted.tags);
  CO_CHECK(read_bucket_access(service, request, bucket));

  metadata::Bucket existing;
  const auto created = co_await service.buckets.create(request, bucket, &existing);
  if (!created) {
    const bool is_there = created.error().code == &kBucketAlreadyOwnedByYou;
    if (!is_there || !service.options.create_again || !is_as_asked(bucket, existing)) co_return created.error();
    request.bucket.record = std::move(existing);
  }
  request.exchange.set_header("x-amz-bucket-arn", bucket_arn(request.target.bucket));
  request.exchange.set_header("Location", bucket_location(request));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
