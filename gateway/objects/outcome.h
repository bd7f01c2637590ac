// How the object layer reports errors. The codes are those of S3, which has the most detailed set; other dialects map them.
#pragma once

#include "gateway/aws/error.h"

namespace gabion::gateway::objects {

using Failure = s3::S3Error;
template <class T = void>
using Outcome = s3::S3Result<T>;

inline constexpr s3::ErrorCode kQuotaExceeded{"QuotaExceeded", 403, "The quota is used up."};
inline constexpr s3::ErrorCode kTooManyBuckets{"TooManyBuckets", 400, "You have attempted to create more buckets than allowed"};
inline constexpr s3::ErrorCode kNoSuchEncryptionKey{"KMS.NotFoundException", 400, "The key does not exist."};
inline constexpr s3::ErrorCode kMalformedPolicy{"MalformedPolicy", 400,
                                                "Policies must be valid JSON and the first byte must be '{'"};
inline constexpr s3::ErrorCode kCopyTooLarge{
    "InvalidRequest", 400, "The specified copy source is larger than the maximum allowable size for a copy source: 5368709120"};
// The object's blocks were deleted between its lookup and the read.
inline constexpr s3::ErrorCode kReplacedMeanwhile{"ServiceUnavailable", 503,
                                                  "The object has just been replaced. Please try again."};
// A change that is conditional on a revision or sequence number lost against another one. Read again and retry.
inline constexpr s3::ErrorCode kChangedMeanwhile{"ServiceUnavailable", 503, "Please reduce your request rate."};
// A symlink or large object cannot be resolved: a loop, too many levels, or a target or segment that is missing or changed.
inline constexpr s3::ErrorCode kBrokenLink{"InvalidObjectState", 409, "The object refers to other objects that cannot be read."};

}  // namespace gabion::gateway::objects
