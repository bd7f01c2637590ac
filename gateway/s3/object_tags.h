// The tags of objects in requests: what a new object is given, and what policies ask for. References must outlive the task.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/tagging-and-policies.html
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/s3/access.h"
#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// The tags of a new object, from x-amz-tagging, into `version`. The sender must be allowed to set tags.
S3Result<> read_tags(const Service& service, const Request& request, metadata::Version& version);
// Those of a copy, in place of what `version` has: its source's, or with x-amz-tagging-directive: REPLACE those of the request.
// The sender must be allowed to read the first and to set either.
task<S3Result<>> read_copied_tags(const Service& service, const Request& request, const KnownBucket& from, std::string source_key,
                                  const metadata::Version& source, metadata::Version& version);

// How many there are, in x-amz-tagging-count, for who may read them.
void set_tagging_count(const Service& service, Request& request, const metadata::Version& version);

// admit_to_key() of access.h, for policies that ask for the tags which the object has: of the current version, or of
// the one with this id.
task<S3Result<>> authorize_with_tags(const Service& service, const Request& request, const KnownBucket& bucket,
                                     KeyActions actions, std::string key,
                                     std::optional<std::string> version);

}  // namespace gabion::gateway::s3
