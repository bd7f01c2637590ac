// S3 Control is a second API on the S3 port, with its own paths and error envelope. Only the tags of buckets are served. Pure.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_control_TagResource.html
#pragma once

#include <string_view>

#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

// The Host does not matter, as SDKs put the account in front of it. The header tells it from a bucket named "v20180820".
bool is_control_request(const http::RequestHead& head);
// The bucket whose ARN is in the decoded path; no bucket for the operations that are not served.
S3Result<Target> find_control_target(std::string_view path);
S3Error unsupported_control_operation();

}  // namespace gabion::gateway::s3
