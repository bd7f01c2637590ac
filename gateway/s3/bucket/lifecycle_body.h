// The lifecycle rules of a bucket as S3 writes them, and as they are stored. A parser of bytes from outside: bounded, and it
// refuses whatever cannot be carried out.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLifecycleConfiguration.html
#pragma once

#include <string>

#include "common/rng.h"
#include "gateway/aws/error.h"
#include "gateway/upkeep/lifecycle.pb.h"

namespace gabion::gateway::s3 {

// Rules without an id get one. Both forms are taken: with a filter, and the older one with a prefix alone.
S3Result<upkeep::Rules> parse_lifecycle(std::string body, Rng& rng);

// As the client wrote them.
std::string lifecycle_xml(const upkeep::Rules& rules);

}  // namespace gabion::gateway::s3
