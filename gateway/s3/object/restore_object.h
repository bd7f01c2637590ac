// RestoreObject and x-amz-restore: https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreObject.html
#pragma once

#include "gateway/s3/operations.h"

namespace gabion::gateway::s3 {

// The days of a RestoreRequest.
S3Result<std::uint32_t> parse_restore(std::string body);

task<S3Result<>> restore_object(const Service& service, Request& request);
// Sets the header, unless the object's restore has expired.
task<S3Result<>> tell_restore(const Service& service, Request& request, const metadata::Object& object);

}  // namespace gabion::gateway::s3
