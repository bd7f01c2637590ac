// Versions of objects as S3 shows them: their ids, the headers that tell them, and finding the one that a request names.
// References must outlive the tasks.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/versioning-workflows.html
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// x-amz-version-id, and x-amz-delete-marker, where the bucket of the request keeps versions.
void set_version_headers(const Request& request, const metadata::Version& version);

// The version of the target that the request names, or the current one, for a caller that may do `action` to it; its headers are
// set. NoSuchKey, NoSuchVersion, and MethodNotAllowed for a delete marker that is named.
task<S3Result<metadata::Object>> find_requested(const Service& service, const Request& request, std::string_view action);
// The same with its content, and with the client's key if it needs one.
task<S3Result<>> open_requested(const Service& service, const Request& request, bool with_content, objects::OpenObject& out,
                                std::string_view action = {});

}  // namespace gabion::gateway::s3
