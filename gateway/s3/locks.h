// The headers and bodies of object lock. References must outlive the tasks.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html
#pragma once

#include <string_view>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// The lock that the headers ask for. InvalidArgument for half a lock or a time that is over, InvalidRequest where the bucket
// knows no locks.
S3Result<> read_lock(const Service& service, const Request& request, objects::WriteOptions& options);

// The body of PutObjectRetention or PutObjectLegalHold. Policies may ask for what it says, so it is read before they decide.
task<S3Result<metadata::Lock>> read_sent_lock(Request& request);

// The headers of a lock, as far as the sender may know it.
void set_lock_headers(const Service& service, const Request& request, const metadata::Version& version);

bool asks_to_bypass_governance(const Request& request);
// With that, and the second factor of x-amz-mfa.
objects::RemoveOptions read_remove_options(const Request& request);

// Whether a legal hold was ever set, to ON or to OFF.
bool had_legal_hold(const metadata::Version& version);

}  // namespace gabion::gateway::s3
