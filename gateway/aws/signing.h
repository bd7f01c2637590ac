// The pieces that SigV4 signatures are computed from: canonical request, string to sign, signing key. Used to verify, and
// by tests and the load generator to sign. Pure, but for a cache of signing keys that each thread has for itself.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/streams.h"
#include "gateway/aws/uri.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::s3 {

inline constexpr std::string_view kV4Algorithm = "AWS4-HMAC-SHA256";
inline constexpr std::string_view kSha256OfNothing = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

// Adds `value` as SigV4 wants it: trimmed, runs of white space as one space.
void append_canonical_value(std::string& out, std::string_view value);

// `signed_headers` as listed in the request: "host;x-amz-date". A name that the request does not carry leaves no line, so
// that a signature over it cannot match. `without` names a query parameter to leave out.
std::string canonical_request(const http::RequestHead& head, const RequestTarget& target,
                              std::string_view signed_headers, std::string_view payload_hash,
                              std::string_view without = {}, ValueOrder order = ValueOrder::sorted);

std::string string_to_sign(std::string_view timestamp, std::string_view scope, std::string_view canonical_request);

struct SigningKey {
  std::string raw;  // 32 bytes
  HmacKey hmac;
};

// The key for one day, region and service. The reference is valid until the thread's next call.
const SigningKey& signing_key(std::string_view access_key, std::string_view secret_key, std::string_view date,
                              std::string_view region, std::string_view service = "s3");

}  // namespace gabion::gateway::s3
