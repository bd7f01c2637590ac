// The failures of WebDAV's own, and the HTTP status of any failure. Pure.
#pragma once

#include <string>

#include "gateway/objects/outcome.h"

namespace gabion::gateway::webdav {

using objects::Failure;
using objects::Outcome;

inline constexpr s3::ErrorCode kNeedsTls{
    "InsecureTransport", 403,
    "WebDAV sends the secret key with each request, so it needs HTTPS. Behind a proxy that ends TLS, the proxy must be among the "
    "server's trusted proxies and send X-Forwarded-Proto."};
inline constexpr s3::ErrorCode kFromWebPage{"AccessDenied", 403, "Web pages cannot use WebDAV."};
inline constexpr s3::ErrorCode kFromSameOrigin{
    "AccessDenied", 403, "Web pages cannot use WebDAV. In a Firefox extension, add +extension to the end of the user name."};
inline constexpr s3::ErrorCode kNoCredentials{"Unauthorized", 401,
                                              "Sign in with an access key as the user name and its secret key as the password."};
inline constexpr s3::ErrorCode kWrongCredentials{"InvalidCredentials", 401, "The access key or the secret key is wrong."};
inline constexpr s3::ErrorCode kThrottled{"TooManyRequests", 429, "Too many failed sign-ins. Try again in five minutes."};
inline constexpr s3::ErrorCode kNotFound{"NoSuchKey", 404, "The file or folder does not exist."};
inline constexpr s3::ErrorCode kNoParent{"NoSuchFolder", 409, "The parent folder does not exist."};
inline constexpr s3::ErrorCode kForbidden{"Forbidden", 403, "The request is not allowed here."};
inline constexpr s3::ErrorCode kUnsupportedBody{"UnsupportedMediaType", 415, "The request body is not supported."};
inline constexpr s3::ErrorCode kForeignDestination{"ForeignDestination", 502,
                                                   "The Destination must be a URL of this server, below /_dav/."};
inline constexpr s3::ErrorCode kTooManyLocks{"TooManyLocks", 507, "The disk has 1,000 locks already."};
inline constexpr s3::ErrorCode kStillRunning{"StillRunning", 423, "The same request is still in progress. Try again later."};
// These are sent as XML. Their names are those of the preconditions in RFC 4918, section 16, and their details are URLs.
inline constexpr s3::ErrorCode kLocked{"lock-token-submitted", 423, "The file or folder is locked."};
inline constexpr s3::ErrorCode kLockConflict{"no-conflicting-lock", 423, "Another lock is in the way."};
inline constexpr s3::ErrorCode kNoSuchLock{"lock-token-matches-request-uri", 409, "The file or folder has no such lock."};
inline constexpr s3::ErrorCode kInfiniteDepth{"propfind-finite-depth", 403, "PROPFIND of a folder needs Depth: 0 or 1."};

inline Failure bad_request(std::string message) { return {s3::kInvalidRequest, std::move(message)}; }

inline bool is_dav_precondition(const Failure& failure) {
  return failure.code == &kLocked || failure.code == &kLockConflict || failure.code == &kNoSuchLock ||
         failure.code == &kInfiniteDepth;
}

inline int status_of(const Failure& failure) {
  if (failure.code == &objects::kQuotaExceeded) return 507;
  if (failure.code == &s3::kEntityTooLarge) return 413;
  return failure.code == &s3::kRequestTimeout ? 408 : failure.code->status;
}

}  // namespace gabion::gateway::webdav
