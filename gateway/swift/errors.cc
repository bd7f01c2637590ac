#include "gateway/swift/errors.h"

namespace gabion::gateway::swift {
namespace {

struct Translation {
  const s3::ErrorCode* code;
  int status;
  std::string_view message;  // in place of the code's default text
};

constexpr Translation kTranslations[] = {
    {&s3::kNoSuchBucket, 404, "The container does not exist"},
    {&s3::kNoSuchKey, 404, "The object does not exist"},
    {&s3::kNoSuchVersion, 404, "The specified version does not exist"},
    // Tempest looks for the first sentence.
    {&s3::kBucketNotEmpty, 409,
     "There was a conflict when trying to complete your request. The container is not empty: delete all objects and their "
     "versions first."},
    {&s3::kBucketAlreadyExists, 409, "The container name is taken by an account that shares its names with this one"},
    {&s3::kRequestTimeout, 408, "The request timed out"},
    {&s3::kEntityTooLarge, 413, "Your request is too large."},
    {&objects::kQuotaExceeded, 413, "Upload exceeds quota."},
    {&objects::kTooManyBuckets, 403, "The account has reached its limit of containers"},
    {&s3::kBadDigest, 422, kEtagMismatch.message},
    {&s3::kIncompleteBody, 499, "The request body is incomplete"},
};

}  // namespace

Rejection rejection_of(const Failure& failure, bool has_token) {
  const bool has_own_text = failure.message != failure.code->message;
  if (failure.code == &s3::kAccessDenied && !has_token) return {401, "The request needs a valid token or signature"};
  // With a text of its own, the cause is a full drive, not the client's rate.
  if (failure.code == &s3::kSlowDown && !has_own_text) return {498, failure.message};
  for (const Translation& translation : kTranslations) {
    if (translation.code != failure.code) continue;
    return {translation.status, has_own_text ? failure.message : std::string(translation.message)};
  }
  return {failure.code->status, failure.message};
}

bool is_missing(const Failure& failure) { return failure.code->status == 404; }

}  // namespace gabion::gateway::swift
