#include "gateway/iam_api/errors.h"

namespace gabion::gateway::iam::api {

// Accounts says what was wrong with a request in words for whoever sent it; the texts of what lies below are for the log.
ApiError to_api(const Error& error) {
  switch (error.code) {
    case Errc::not_found: return ApiError(kNoSuchEntity, error.message);
    case Errc::already_exists: return ApiError(kEntityAlreadyExists, error.message);
    case Errc::conflict: return ApiError(kDeleteConflict, error.message);
    case Errc::invalid: return ApiError(kValidationError, error.message);
    case Errc::denied: return ApiError(kAccessDenied, error.message);
    case Errc::too_large: return ApiError(kLimitExceeded, error.message);
    case Errc::unavailable:
    case Errc::exhausted:
    case Errc::not_leader:
    case Errc::cancelled:
    case Errc::deadline:
    case Errc::unknown_outcome:
    case Errc::moved: return ApiError(kServiceUnavailable);
    case Errc::end_of_stream:
    case Errc::would_block:
    case Errc::corrupt:
    case Errc::internal: break;
  }
  return ApiError(kInternalFailure);
}

ApiError to_api(const s3::S3Error& error) {
  const ErrorCode* const code = error.code;
  if (code == &s3::kInvalidAccessKeyId || code == &s3::kInvalidToken) return ApiError(kInvalidClientTokenId);
  if (code == &s3::kExpiredToken) return ApiError(kExpiredToken);
  if (code == &s3::kRequestTimeTooSkewed) return ApiError(s3::kSignatureDoesNotMatch, "Signature expired: " + error.message);
  if (code == &s3::kAuthorizationHeaderMalformed || code == &s3::kAuthorizationQueryParametersError) {
    return ApiError(kIncompleteSignature, error.message);
  }
  return ApiError(*code, error.message);  // without details, which would show what was signed
}

}  // namespace gabion::gateway::iam::api
