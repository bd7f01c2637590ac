// Telling clients when lifecycle rules will remove what they have to do with. Buckets without rules cost a look at their record,
// which the caller takes by has_lifecycle(). References must outlive the tasks.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadObject.html
#pragma once

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

inline bool has_lifecycle(const Request& request) {
  return document_revision(request.bucket.record, metadata::DOCUMENT_LIFECYCLE) != 0;
}

// Sets x-amz-expiration for the current version of the request's key; a request that names a version is told nothing.
task<void> tell_expiration(const Service& service, Request& request, const metadata::Version& version);
// Sets x-amz-abort-date and x-amz-abort-rule-id for an upload to the request's key.
task<void> tell_abortion(const Service& service, Request& request, WallMicros initiated);

}  // namespace gabion::gateway::s3
