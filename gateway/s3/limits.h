// What the limits of tenants, users and buckets mean to S3 requests; gateway/limits says how they are kept. References must
// outlive the tasks.
// Errors: SlowDown over a rate; QuotaExceeded (403, which SDKs do not try again) over a quota; TooManyBuckets.
#pragma once

#include <cstdint>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// Before an operation runs: waits for the turn of the request.
task<S3Result<>> begin_within_limits(Request& request);
// Before bytes or objects are stored in the request's bucket, as often as more comes: the size that clients see, also where a
// copy shares what is stored. An object takes the place of the one with the request's key, if that goes.
task<S3Result<>> make_room(const Request& request, std::uint64_t bytes, std::uint64_t objects);
// Makes a bucket within the quotas of its tenant and its maker. Other refusals are left to the caller: that it exists comes
// first, as some clients ask for it before every upload.
task<S3Result<metadata::CommandResult>> commit_new_bucket(const Service& service, const Request& request,
                                                          metadata::Command command);
// Before what took long to come is committed: whether there still is room.
task<S3Result<>> confirm_room(const Request& request);

}  // namespace gabion::gateway::s3
