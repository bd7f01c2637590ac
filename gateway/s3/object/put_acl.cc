// PutBucketAcl and PutObjectAcl: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectAcl.html
#include "gateway/s3/acl_request.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/new_access.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/origin.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kAclBytesMax = 64 * KiB;
constexpr ErrorCode kMissingSecurityHeader{"MissingSecurityHeader", 400,
                                           "Your request was missing a required header"};

// From the headers or the body, of what `owner` owns; one that the bucket takes.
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
  if (acl) CO_CHECK(check_acl(request.bucket, *acl));
  co_return acl;
}

}  // namespace

task<S3Result<>> put_bucket_acl(const Service& service, Request& request) {
  const std::string& owner = request.bucket.record.owner();
  CO_TRY(const Acl acl, co_await read_acl(service, request, AclOf::bucket, owner));
  const bool is_private = acl.is_private_to(owner);
  if (!is_private || request.bucket.acl) {
    CO_CHECK(co_await set_document(service, request, metadata::DOCUMENT_ACL, is_private ? std::string() : acl.encode()));
  }
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> put_object_acl(const Service& service, Request& request) {
  CO_TRY(const auto object, co_await find_requested(service, request, metadata::Metadata::With::version));
  const bool has_acls = request.bucket.ownership != Ownership::bucket_owner_enforced;
  const std::string& owner = has_acls ? object.version.owner() : request.bucket.record.owner();
  CO_TRY(const Acl acl, co_await read_acl(service, request, AclOf::object, owner));
  if (has_acls) {
    // The sender decides how long his body takes, and the null version may be somebody else's by now.
    CO_CHECK(co_await find_version(service, request, request.bucket, request.target.key, object.version.version_id(),
                                   metadata::Metadata::With::version));
    metadata::Command command;
    auto& change = *command.mutable_change_version();
    change.set_bucket(request.bucket.record.id());
    change.set_key(request.target.key);
    change.set_version_id(object.version.version_id());
    change.set_acl(acl.is_private_to(owner) ? std::string() : acl.encode());
    set_origin(request, metadata::CAUSE_PUT_ACL, command);
    CO_CHECK(co_await commit(service, request, std::move(command)));
  }
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
