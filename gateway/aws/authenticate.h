// Decides who sent a request: SigV4 in headers or query (presigned), presigned SigV2, or nobody. One place, before
// routing, for every operation. Pure: a function of the request head, the credentials and the time.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-authenticating-requests.html,
// sigv4-streaming.html, sigv4-streaming-trailers.html, and RESTAuthentication.html for SigV2.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/live_value.h"
#include "gateway/aws/error.h"
#include "gateway/http/exchange.h"
#include "gateway/iam/credentials.h"

namespace gabion::gateway::s3 {

using iam::Credential;
using iam::CredentialSource;

// Only for a caller who has proved that it holds a key of the tenant.
inline constexpr ErrorCode kAccountSuspended{"AccountProblem", 403, iam::kSuspendedText};

// How the body is protected, from x-amz-content-sha256.
enum class PayloadMode {
  unsigned_payload,          // UNSIGNED-PAYLOAD, presigned URLs
  signed_hash,               // the hash of the whole body, in `payload_hash`
  streaming_signed,          // STREAMING-AWS4-HMAC-SHA256-PAYLOAD
  streaming_signed_trailer,  // STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER
  streaming_unsigned_trailer // STREAMING-UNSIGNED-PAYLOAD-TRAILER
};

struct Authentication {
  Authentication() = default;
  bool anonymous = false;
  std::string access_key;
  std::string session_token;   // of temporary credentials
  iam::IdentityPtr identity;   // nullptr: anonymous
  std::string secret_digest;   // only for STS: SHA-256 of the secret key that has signed
  bool presigned = false;
  PayloadMode payload = PayloadMode::unsigned_payload;
  std::string payload_hash;    // 64 lower-case hex digits; signed_hash only
  // What chunk signatures chain from.
  std::string seed_signature;  // hex
  std::string signing_key;     // raw
  std::string timestamp;       // 20130524T000000Z
  std::string scope;           // 20130524/us-east-1/s3/aws4_request
};

struct AuthConfig {
  // Others: AuthorizationHeaderMalformed with <Region>. "us-east-1" and s3cmd's "US" always pass.
  std::string region = "us-east-1";
  LiveValue<bool> any_region;  // every region passes
  Duration max_skew = std::chrono::minutes(15);
  // Below which the Host names a bucket. SigV2 signs the bucket even where the path does not show it.
  std::vector<std::string> domains;
  bool signature_v2 = true;  // is accepted
  bool optional_payload_hash = false;  // without x-amz-content-sha256, the body counts as unsigned
  bool admits_suspended = false;       // the caller checks Identity::suspended
};

S3Result<Authentication> authenticate(const http::RequestHead& head, const CredentialSource& credentials,
                                      const AuthConfig& config, WallMicros now);

// The same for an upload from an HTML form, whose fields are its headers here: they sign its policy document and no more. SigV4
// or SigV2; nobody, when there is no policy. Source: .../API/sigv4-authentication-HTTPPOST.html
S3Result<Authentication> authenticate_form(const http::RequestHead& fields, const CredentialSource& credentials,
                                           const AuthConfig& config, WallMicros now);

// The same for AWS's other services: SigV4 alone, over a body that was read before and has this hash.
S3Result<Authentication> authenticate_for(iam::Service service, std::string_view body_sha256, const http::RequestHead& head,
                                          const CredentialSource& credentials, const AuthConfig& config, WallMicros now);

}  // namespace gabion::gateway::s3
