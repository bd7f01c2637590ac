// The errors of the Swift API, and how the object layer's errors look to Swift clients. Values and pure functions.
#pragma once

#include <string>
#include <string_view>

#include "gateway/objects/outcome.h"

namespace gabion::gateway::swift {

using objects::Failure;
using objects::Outcome;

inline constexpr s3::ErrorCode kBadRequest{"BadRequest", 400, "Bad request"};
inline constexpr s3::ErrorCode kContainerNameTooLong{"ContainerNameTooLong", 400, "Container name too long"};
inline constexpr s3::ErrorCode kInvalidSegments{"InvalidSegments", 400, "Some segments of the manifest cannot be used"};
inline constexpr s3::ErrorCode kUnauthorized{"Unauthorized", 401, "The token is invalid or has expired"};
inline constexpr s3::ErrorCode kForbidden{"Forbidden", 403, "Access denied"};
inline constexpr s3::ErrorCode kNotFound{"NotFound", 404, "The resource does not exist"};
inline constexpr s3::ErrorCode kNotAllowed{"MethodNotAllowed", 405, "The method is not allowed for this resource"};
inline constexpr s3::ErrorCode kNotAcceptable{"NotAcceptable", 406, "None of the formats in Accept is available"};
inline constexpr s3::ErrorCode kConflict{"Conflict", 409, "Conflict"};
inline constexpr s3::ErrorCode kLengthRequired{"LengthRequired", 411, "Missing Content-Length header."};
inline constexpr s3::ErrorCode kUnmet{"PreconditionFailed", 412, "A condition of the request does not hold"};
inline constexpr s3::ErrorCode kTooLarge{"TooLarge", 413, "Your request is too large."};
inline constexpr s3::ErrorCode kUnsatisfiable{"RangeNotSatisfiable", 416, "The requested range is not satisfiable"};
inline constexpr s3::ErrorCode kEtagMismatch{"EtagMismatch", 422, "The ETag header does not match the content"};

inline Failure bad_request(std::string message) { return Failure(kBadRequest, std::move(message)); }

struct Rejection {
  int status = 500;
  std::string message;
};

// Denied access is 401 unless the caller has sent a valid token.
Rejection rejection_of(const Failure& failure, bool has_token);
// Whether a lookup failed because the container, object or version does not exist.
bool is_missing(const Failure& failure);

}  // namespace gabion::gateway::swift
