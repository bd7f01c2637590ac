// The checks that a bucket's settings pass when it is created and whenever they change.
#pragma once

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// InvalidBucketAclWithObjectOwnership: a bucket without ACLs must be private.
Outcome<> check_bucket_acl(Ownership ownership, const Acl& acl, std::string_view owner);
// Whether the caller may change Swift's settings of the bucket from `before` to `after`.
Outcome<> authorize_container(const Backend& backend, const Call& call, const KnownBucket& bucket, const Container& before,
                              const Container& after);

}  // namespace gabion::gateway::objects
