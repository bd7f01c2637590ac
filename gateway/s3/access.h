// The one place where S3 requests are authorized. admit() runs before every operation: it finds the bucket that the request
// names and lets the request through, or not. What an operation does besides (the source of a copy, each key of a deletion) it
// has authorized here, too.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html,
// https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// The bucket of the request, into request.bucket, when its sender may do what the request asks for. AccessDenied otherwise, as
// for a bucket of another tenant that does not exist: nobody learns of it. References must outlive the task.
task<S3Result<>> admit(const Service& service, Request& request);

// Whether the sender may do `action` ("s3:GetObject") to a key of the bucket, or to the bucket where `key` is empty.
S3Result<> authorize(const Service& service, const Request& request, const KnownBucket& bucket, std::string_view action,
                     std::string_view key);

// Lets the sender do `actions` (the second may be empty) to a key of the bucket, or refuses. Where objects have owners and ACLs
// of their own, they decide about some actions: those are put into `bucket.undecided`, and whoever reads the object asks
// authorize_object() about them before he tells anything of it. find_object() does.
using KeyActions = std::array<std::string_view, 2>;
S3Result<> admit_to_key(const Service& service, const Request& request, KnownBucket& bucket, KeyActions actions,
                        std::string_view key);
S3Result<> authorize_object(const Service& service, const Request& request, const KnownBucket& bucket, KeyActions actions,
                            std::string_view key, const metadata::Version& object);

// Whether the sender may learn that a key is not there: he could list what begins with it.
S3Result<> authorize_absence(const Service& service, const Request& request, const KnownBucket& bucket, std::string_view key);

// Before a refusal is sent that a missing bucket or key would get as well. It takes some microseconds more to find one and to ask
// its policy, which a few hundred requests would show: so all leave at a multiple of kRefusalTime after Request::received.
inline constexpr Duration kRefusalTime = std::chrono::milliseconds(5);
task<void> hold_refusal(const Service& service, const Request& request);

// After admit_to_key(), which said `so_far`, for a bucket that is not the sender's or was not found (then an empty one). What was
// left undecided is decided now: else any other error would tell him that the bucket exists, and he would use up its owner's
// limits. Who is refused anyway waits for the same reading, which may be longer than hold_refusal() hides.
task<S3Result<>> screen_stranger(const Service& service, const Request& request, const KnownBucket& bucket, KeyActions actions,
                                 std::string key, std::optional<std::string> version, S3Result<> so_far);

// Whether the bucket is of the sender's own tenant.
bool is_own(const Request& request, const metadata::Bucket& bucket);

// Whether the sender could still change the policy of the request's bucket if it were this one.
bool could_change_policy(const Service& service, const Request& request, iam::PolicyPtr policy);

}  // namespace gabion::gateway::s3
