// The policy document of an upload from an HTML form: what its signer lets the sender choose. Pure.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-HTTPPOSTConstructPolicy.html
#pragma once

#include <cstdint>
#include <limits>
#include <string_view>

#include "common/clock.h"
#include "gateway/aws/error.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::s3 {

// How many bytes the file may have.
struct LengthRange {
  std::uint64_t least = 0;
  std::uint64_t most = std::numeric_limits<std::uint64_t>::max();
};

// `encoded` is the field "policy"; `fields` has all fields of the form, names in lower case, and the bucket as one more.
// InvalidPolicyDocument for one that cannot be read; AccessDenied when it has expired, a field does not meet its condition, or a
// field has none.
S3Result<LengthRange> check_form_policy(std::string_view encoded, const http::RequestHead& fields, WallMicros now);

}  // namespace gabion::gateway::s3
