// The errors of the console's own routes. Plain values.
#pragma once

#include "gateway/aws/error.h"

namespace gabion::gateway::console {

using Failure = s3::S3Error;
template <class T = void>
using Outcome = s3::S3Result<T>;

inline constexpr s3::ErrorCode kNotSignedIn{"NotSignedIn", 401, "The session has ended. Please sign in."};
inline constexpr s3::ErrorCode kSignInFailed{"SignInFailed", 403, "Sign-in failed."};
inline constexpr s3::ErrorCode kCodeNeeded{"CodeNeeded", 403, "Enter your two-factor authentication code."};
inline constexpr s3::ErrorCode kCrossSiteRequest{"CrossSiteRequest", 403, "The request did not come from the console."};
inline constexpr s3::ErrorCode kTlsRequired{"TlsRequired", 403,
                                            "The console needs HTTPS, or a browser on the server itself. See web.plain_http."};
inline constexpr s3::ErrorCode kTooManyAttempts{"SlowDown", 403, "Too many attempts. Please try again later."};
inline constexpr s3::ErrorCode kPasswordChangeRequired{"PasswordChangeRequired", 403, "The password must be changed first."};
inline constexpr s3::ErrorCode kDirectoryDown{"DirectoryDown", 503, "The LDAP directory is not available."};
inline constexpr s3::ErrorCode kNoSuchRoute{"NoSuchRoute", 404, "The console has no such route."};
inline constexpr s3::ErrorCode kMisconfigured{"Misconfigured", 503, "The console is not configured for this address."};

// For the errors of sign-ins and of changes to accounts, whose messages are meant for the user.
inline Failure account_failure(const Error& error) {
  switch (error.code) {
    case Errc::denied: return {s3::kAccessDenied, error.message};
    case Errc::exhausted: return {kTooManyAttempts, error.message};
    case Errc::conflict:
    case Errc::too_large: return {s3::kInvalidRequest, error.message};
    case Errc::invalid:
    case Errc::not_found: return {s3::kInvalidArgument, error.message};
    default: return {s3::kServiceUnavailable, "Account data is temporarily unavailable. Please try again."};
  }
}

}  // namespace gabion::gateway::console
