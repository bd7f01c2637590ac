#include "gateway/objects/rules/bucket_rules.h"

#include "gateway/objects/container_acl.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/delegation.h"

namespace gabion::gateway::objects {
namespace {

constexpr s3::ErrorCode kInvalidBucketAcl{"InvalidBucketAclWithObjectOwnership", 400,
                                          "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced setting"};

// The settings that only a container's owner may change.
std::string privileged_part(Container container) {
  container.clear_metadata();
  container.clear_storage_class();
  container.clear_changed_us();
  return container.SerializeAsString();
}

bool becomes_public(const std::string& before, const std::string& after) {
  return before != after && is_public_container_acl(after);
}

}  // namespace

Outcome<> check_bucket_acl(Ownership ownership, const Acl& acl, std::string_view owner) {
  if (ownership != Ownership::bucket_owner_enforced || acl.is_private_to(owner)) return {};
  return Failure(kInvalidBucketAcl);
}

Outcome<> authorize_container(const Backend& backend, const Call& call, const KnownBucket& bucket, const Container& before,
                              const Container& after) {
  if (privileged_part(before) != privileged_part(after)) TRY_OK(authorize(backend, call, bucket, "s3:PutBucketAcl", {}));
  if (metadata::is_disk(bucket.record.id()) && !(after.read_acl().empty() && after.write_acl().empty())) {
    return Failure(kNotOnDisks, "A disk has members instead of ACLs.");
  }
  TRY_OK(authorize_delegation(backend, call, bucket, newly_granted_actions(before.read_acl(), after.read_acl(), false)));
  TRY_OK(authorize_delegation(backend, call, bucket, newly_granted_actions(before.write_acl(), after.write_acl(), true)));
  const bool opens = becomes_public(before.read_acl(), after.read_acl()) || becomes_public(before.write_acl(), after.write_acl());
  if (!opens || !bucket.block.block_public_acls) return {};
  return Failure(s3::kAccessDenied, "The ACL is public, which the public access block of the bucket does not allow.");
}

}  // namespace gabion::gateway::objects
