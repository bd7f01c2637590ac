// PutObject with x-amz-write-offset-bytes: new bytes behind those that an object has, which stays what it is otherwise.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/directory-buckets-objects-append.html
#pragma once

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

inline constexpr std::string_view kWriteOffset = "x-amz-write-offset-bytes";

// False when there is no such object, and the request is to make it: offset 0. References must outlive the task.
task<S3Result<bool>> append_if_there(const Service& service, Request& request);

}  // namespace gabion::gateway::s3
