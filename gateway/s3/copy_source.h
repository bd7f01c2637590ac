// The source of CopyObject and UploadPartCopy: naming it, and checking its conditions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/encoding.h"
#include "gateway/s3/range.h"
#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

struct CopySource {
  CopySource() = default;
  std::string bucket;
  std::string key;
  std::optional<std::string> version;
};

// x-amz-copy-source: "bucket/key" or "/bucket/key", percent-encoded once, and "?versionId=" with an id behind it where a
// version is meant. InvalidArgument for anything else.
S3Result<CopySource> parse_copy_source(std::string_view header, Plus plus = Plus::space);

// The same for the header of a request, which may also be a path-style URL of the request's own host.
S3Result<CopySource> named_copy_source(const Request& request);
// That header, x-amz-source-expected-bucket-owner, and the client's key for the source.
task<S3Result<objects::Source>> read_copy_source(const Service& service, Request& request);

// Checks the x-amz-copy-source-if-* conditions, and names the source's version in the response.
S3Result<> accept_source(const Service& service, const Request& request, const objects::OpenObject& source);

}  // namespace gabion::gateway::s3
