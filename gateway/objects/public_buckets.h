// Whether a bucket is public, and where its visitors find it. Pure functions.
#pragma once

#include <string>

#include "gateway/objects/call.h"

namespace gabion::gateway::objects {

// Whether its policy, its ACL or a Swift ACL grants something to everybody, and no public access block cancels that. The ACLs of
// single objects do not count.
bool is_public_bucket(const BucketAccess& bucket);

// What precedes the bucket's name in a request without credentials: "acme:", or nothing among the names of the default tenant.
std::string tenant_prefix(const metadata::Bucket& bucket);

// The percent-encoded path on the S3 port that a key is appended to, such as "/acme:photos/". For a container whose name S3
// cannot address, it is the path of the Swift API.
std::string visitor_path(const metadata::Bucket& bucket);

}  // namespace gabion::gateway::objects
