#include "gateway/s3/new_access.h"

#include "common/encoding.h"
#include "gateway/s3/access.h"
#include "gateway/s3/acl_request.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kOwnershipHeader = "x-amz-object-ownership";
constexpr ErrorCode kAclNotSupported{"AccessControlListNotSupported", 400, "The bucket does not allow ACLs"};
constexpr ErrorCode kInvalidBucketAcl{"InvalidBucketAclWithObjectOwnership", 400,
                                      "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced setting"};

const std::string& owner_of_new_object(const Request& request) {
  const KnownBucket& bucket = request.bucket;
  const iam::Identity* who = request.authentication.identity.get();
  const bool is_given = bucket.ownership == Ownership::bucket_owner_preferred &&
                        request.header("x-amz-acl") == "bucket-owner-full-control";
  if (!who || is_given || bucket.ownership == Ownership::bucket_owner_enforced) return bucket.record.owner();
  return who->tenant;
}

// Whom the bucket's ACL lets write owns what he writes, and so says who else has it. Who has no credentials cannot be its owner,
// and may say so with the upload alone.
S3Result<> authorize_acl(const Service& service, const Request& request, metadata::Version version) {
  const KnownBucket& bucket = request.bucket;
  const bool is_let_in = !request.authentication.identity && bucket.acl &&
                         bucket.acl->answer(Permission::write, policy::Caller(), bucket.block.ignore_public_acls) ==
                             policy::Answer::allow;
  if (is_let_in) version.set_acl(Acl({{Permission::write_acp, std::string(kAllUsers)}}).encode());
  return authorize_object(service, request, bucket, {"s3:PutObjectAcl"}, request.target.key, version);
}

}  // namespace

S3Result<> check_acl(const KnownBucket& bucket, const Acl& acl) {
  const bool has_acls = bucket.ownership != Ownership::bucket_owner_enforced;
  // What holds anyway may be asked for, as many tools do.
  if (!has_acls && !acl.is_private_to(bucket.record.owner())) return S3Error(kAclNotSupported);
  if (!bucket.block.block_public_acls || !acl.is_public()) return {};
  return S3Error(kAccessDenied, "The ACL is public, which the public access block of the bucket does not allow.");
}

S3Result<> check_bucket_acl(Ownership ownership, const Acl& acl, std::string_view owner) {
  if (ownership != Ownership::bucket_owner_enforced || acl.is_private_to(owner)) return {};
  return S3Error(kInvalidBucketAcl);
}

S3Result<> set_owner_and_acl(const Service& service, const Request& request, metadata::Version& version) {
  const KnownBucket& bucket = request.bucket;
  const std::string& owner = owner_of_new_object(request);
  version.set_owner(owner);
  version.clear_acl();
  // Who has reports written says who may read them.
  if (request.service && bucket.ownership != Ownership::bucket_owner_enforced) version.set_acl(request.service->grants);
  if (!has_acl_headers(request)) return {};
  TRY(const Acl acl, read_acl_headers(service, request, AclOf::object, owner, bucket.record.owner()));
  TRY_OK(check_acl(bucket, acl));
  if (acl.is_private_to(owner)) return {};
  TRY_OK(authorize_acl(service, request, version));
  version.set_acl(acl.encode());
  return {};
}

S3Result<NewBucketAccess> read_bucket_access(const Service& service, const Request& request, std::string_view owner) {
  NewBucketAccess out;
  out.ownership = service.options.object_ownership;
  if (const std::string* name = request.find_header(kOwnershipHeader)) {
    const auto ownership = parse_ownership(*name);
    if (!ownership) {
      return S3Error(kInvalidArgument, "There is no such object ownership")
          .with("ArgumentName", std::string(kOwnershipHeader))
          .with("ArgumentValue", is_valid_utf8(*name) ? *name : std::string());
    }
    out.ownership = *ownership;
  }
  out.acl = Acl::private_to(owner);
  if (!has_acl_headers(request)) return out;
  TRY(out.acl, read_acl_headers(service, request, AclOf::bucket, owner, owner));
  TRY_OK(check_bucket_acl(out.ownership, out.acl, owner));
  return out;
}

}  // namespace gabion::gateway::s3
