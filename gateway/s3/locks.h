// Object lock on the way of a request: what a new version is locked by, what is shown of it, and who may bypass it. Whether a
// lock holds is decided in the metadata alone. References must outlive the tasks.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html
#pragma once

#include <string_view>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// Locks a new version as the headers say, in place of what it had. InvalidArgument for half a lock or a time that is over,
// InvalidRequest where the bucket knows no locks, AccessDenied for who may not lock.
S3Result<> read_lock(const Service& service, const Request& request, metadata::Version& version);
// Retains a version that nothing retains yet as its bucket does by default.
task<S3Result<>> retain_by_default(const Service& service, const Request& request, metadata::Version& version);

// The body of PutObjectRetention or PutObjectLegalHold. Policies may ask for what it says, so it is read before they decide.
task<S3Result<metadata::Lock>> read_sent_lock(Request& request);

// The headers of a lock, as far as the sender may know it.
void set_lock_headers(const Service& service, const Request& request, const metadata::Version& version);

// The request asks to bypass governance, and its sender may, of this key.
bool bypasses_governance(const Service& service, const Request& request, std::string_view key);

}  // namespace gabion::gateway::s3
