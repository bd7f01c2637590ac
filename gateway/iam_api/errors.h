// Errors as the query APIs of IAM and STS name them. Plain values.
// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/CommonErrors.html and the errors of each action
#pragma once

#include "common/result.h"
#include "gateway/aws/error.h"

namespace gabion::gateway::iam::api {

// The gateway's one type of error: a code with its status, and a text.
using ApiError = s3::S3Error;
using s3::ErrorCode;
template <class T = void>
using ApiResult = s3::S3Result<T>;

inline constexpr ErrorCode kAccessDenied{"AccessDenied", 403, "Access Denied"};
inline constexpr ErrorCode kConcurrentModification{"ConcurrentModification", 409,
    "The request was rejected because multiple requests to change this object were submitted simultaneously."};
inline constexpr ErrorCode kDeleteConflict{"DeleteConflict", 409, "Cannot delete entity, it is still in use."};
inline constexpr ErrorCode kEntityAlreadyExists{"EntityAlreadyExists", 409, "The entity exists already."};
inline constexpr ErrorCode kExpiredToken{"ExpiredToken", 403, "The security token included in the request is expired"};
inline constexpr ErrorCode kExpiredIdentityToken{"ExpiredTokenException", 400, "Token must not be expired"};
inline constexpr ErrorCode kIncompleteSignature{"IncompleteSignature", 400,
    "The request signature does not conform to AWS standards."};
inline constexpr ErrorCode kInternalFailure{"InternalFailure", 500,
    "The request failed because of an internal error. Please try again."};
inline constexpr ErrorCode kInvalidAction{"InvalidAction", 400, "There is no such action."};
inline constexpr ErrorCode kInvalidAuthenticationCode{"InvalidAuthenticationCode", 403, "Authentication code is not valid."};
inline constexpr ErrorCode kInvalidClientTokenId{"InvalidClientTokenId", 403,
    "The security token included in the request is invalid."};
inline constexpr ErrorCode kInvalidIdentityToken{"InvalidIdentityToken", 400, "The web identity token could not be validated."};
inline constexpr ErrorCode kInvalidInput{"InvalidInput", 400, "A parameter is not valid."};
inline constexpr ErrorCode kLimitExceeded{"LimitExceeded", 409, "A limit of the account would be exceeded."};
inline constexpr ErrorCode kMalformedPolicyDocument{"MalformedPolicyDocument", 400, "The policy document is malformed."};
inline constexpr ErrorCode kMissingAction{"MissingAction", 400, "The request names no action."};
inline constexpr ErrorCode kMissingAuthenticationToken{"MissingAuthenticationToken", 403,
    "Request is missing Authentication Token"};
inline constexpr ErrorCode kNoSuchEntity{"NoSuchEntity", 404, "There is no such entity."};
inline constexpr ErrorCode kNotImplemented{"NotImplemented", 501, "This is not supported."};
inline constexpr ErrorCode kPackedPolicyTooLarge{"PackedPolicyTooLarge", 400, "The session policies are too long."};
inline constexpr ErrorCode kPasswordPolicyViolation{"PasswordPolicyViolation", 400, "The password is not good enough."};
inline constexpr ErrorCode kServiceUnavailable{"ServiceUnavailable", 503, "The request has failed due to a temporary failure."};
inline constexpr ErrorCode kValidationError{"ValidationError", 400, "A parameter is not valid."};

// What an Error of Accounts means to a client.
ApiError to_api(const Error& error);
template <class T>
ApiResult<T> for_api(Result<T> result) {
  if (!result) return to_api(result.error());
  if constexpr (std::is_void_v<T>) return {};
  else return *std::move(result);
}
// The same where a document is what may be wrong.
template <class T>
ApiResult<T> for_policy(Result<T> result) {
  if (!result && result.error().code == Errc::invalid) return ApiError(kMalformedPolicyDocument, result.error().message);
  return for_api(std::move(result));
}
// The same for what the check of a signature says, which speaks of S3.
ApiError to_api(const s3::S3Error& error);

}  // namespace gabion::gateway::iam::api
