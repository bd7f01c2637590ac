// GetBucketAcl and GetObjectAcl: https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObjectAcl.html
#include "gateway/aws/xml.h"
#include "gateway/s3/acl_request.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

// See https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html
Acl in_effect(const KnownBucket& bucket, Acl acl) {
  if (bucket.block.ignore_public_acls) std::erase_if(acl.grants, [](const Grant& grant) { return Acl({grant}).is_public(); });
  return acl;
}

std::string to_xml(std::string_view owner, const Acl& acl) {
  XmlWriter xml("AccessControlPolicy");
  write_owner(xml, owner);
  xml.open("AccessControlList");
  write_grants(xml, acl);
  xml.close("AccessControlList");
  return std::move(xml).finish();
}

}  // namespace

task<S3Result<>> get_bucket_acl(const Service&, Request& request) {
  const std::string& owner = request.bucket.record.owner();
  const Acl acl = request.bucket.acl ? in_effect(request.bucket, *request.bucket.acl) : Acl::private_to(owner);
  co_return co_await respond_xml(request, to_xml(owner, acl));
}

task<S3Result<>> get_object_acl(const Service& service, Request& request) {
  CO_TRY(const auto object, co_await find_requested(service, request, "s3:GetObjectAcl"));
  // Without ACLs everything is the bucket owner's, whoever wrote it and whatever he granted.
  const std::string& bucket_owner = request.bucket.record.owner();
  if (request.bucket.ownership == Ownership::bucket_owner_enforced) {
    co_return co_await respond_xml(request, to_xml(bucket_owner, Acl::private_to(bucket_owner)));
  }
  const std::string& owner = object.version.owner();
  co_return co_await respond_xml(request, to_xml(owner, in_effect(request.bucket, acl_of_object(object.version.acl(), owner))));
}

}  // namespace gabion::gateway::s3
