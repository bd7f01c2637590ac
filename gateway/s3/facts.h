// The condition keys that only an S3 request has, for the policies that ask for them.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/amazon-s3-policy-keys.html
#pragma once

#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

// `key` is in lower case.
policy::Values find_request_fact(const Request& request, std::string_view key);

}  // namespace gabion::gateway::s3
