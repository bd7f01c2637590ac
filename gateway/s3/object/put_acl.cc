// PutBucketAcl and PutObjectAcl: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectAcl.html
#include "gateway/s3/access.h"
#include "gateway/s3/acl_request.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kAclBytesMax = 64 * KiB;
constexpr ErrorCode kMissingSecurityHeader{"MissingSecurityHeader", 400,
                                           "Your request was missing a required header"};

// From the headers or the body, of what `owner` owns.
task<S3Result<Acl>> read_acl(const Service& service, Request& request, AclOf of, std::string owner) {
  PayloadOptions options;
  options.may_be_absent = true;
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, options));
  CO_TRY(auto body, co_await payload->read_all(kAclBytesMax));
  const bool in_headers = has_acl_headers(request);
  if (in_headers && !body.empty()) co_return S3Error(kUnexpectedContent);
  if (!in_headers && body.empty()) co_return S3Error(kMissingSecurityHeader).with("MissingHeaderName", "x-amz-acl");
  auto acl = in_headers ? read_acl_headers(service, request, of, owner, request.bucket.record.owner())
                        : parse_acl(service.credentials, std::move(body), owner);
  if (acl && service.options.ignores_acls && !acl->is_private_to(owner)) {
    co_return S3Error(kNotImplemented, "This server takes only private ACLs (s3.object_acls). Use a bucket policy.");
  }
  co_return acl;
}

}  // namespace

task<S3Result<>> put_bucket_acl(const Service& service, Request& request) {
  const std::string& owner = request.bucket.record.owner();
  CO_TRY(const Acl acl, co_await read_acl(service, request, AclOf::bucket, owner));
  CO_CHECK(co_await service.buckets.set_acl(request, acl));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> put_object_acl(const Service& service, Request& request) {
  CO_TRY(const auto object, co_await find_requested(service, request, "s3:PutObjectAcl"));
  const bool has_acls = request.bucket.ownership != Ownership::bucket_owner_enforced;
  const std::string& owner = has_acls ? object.version.owner() : request.bucket.record.owner();
  objects::Change change;
  CO_TRY(change.acl, co_await read_acl(service, request, AclOf::object, owner));
  change.seen = &object.version;
  const objects::ObjectRef named = requested_object(request);
  CO_CHECK(co_await service.objects.update(request, named, change));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
