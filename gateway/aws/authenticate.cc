#include "gateway/aws/authenticate.h"

#include <algorithm>
#include <array>

#include "common/crypto/digest.h"
#include "common/text.h"
#include "gateway/aws/mechanisms.h"
#include "gateway/aws/signing.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kPayloadModes =
    "x-amz-content-sha256 must be UNSIGNED-PAYLOAD, STREAMING-UNSIGNED-PAYLOAD-TRAILER, "
    "STREAMING-AWS4-HMAC-SHA256-PAYLOAD, STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER, "
    "STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD, STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD-TRAILER or a valid sha256 value.";

// Headers that decide what is verified. A second one could be read by one layer and the first by another.
constexpr std::array<std::string_view, 5> kSingleHeaders = {
    "authorization", "x-amz-content-sha256", "x-amz-date", "x-amz-decoded-content-length", "x-amz-security-token"};

bool is_lower_hex(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

S3Result<void> check_single_headers(const http::RequestHead& head) {
  for (const std::string_view name : kSingleHeaders) {
    const auto same = [&](const http::Header& header) { return header.name == name; };
    if (std::count_if(head.headers.begin(), head.headers.end(), same) <= 1) continue;
    return S3Error(kInvalidRequest, "The header " + std::string(name) + " may be sent only once.");
  }
  return {};
}

bool has_any(const RequestTarget& target, std::initializer_list<std::string_view> names) {
  return std::any_of(names.begin(), names.end(), [&](std::string_view name) { return target.find(name) != nullptr; });
}

S3Error several_mechanisms(std::string_view authorization) {
  return S3Error(kInvalidArgument,
                 "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter, Signature query string "
                 "parameter or the Authorization header should be specified")
      .with("ArgumentName", "Authorization")
      .with("ArgumentValue", std::string(authorization));
}

// The token of temporary credentials: in a header, or in the query of a presigned URL, as SigV4 and SigV2 write it. "" when none.
std::string_view session_token(const SignedRequest& request) {
  if (const std::string* header = request.head.find("x-amz-security-token")) return *header;
  for (const std::string_view name : {"X-Amz-Security-Token", "x-amz-security-token"}) {
    if (const QueryParameter* parameter = request.target.find(name)) return parameter->value;
  }
  return {};
}

S3Result<Authentication> authenticate_nobody(const SignedRequest& request) {
  Authentication out;
  out.anonymous = true;
  TRY_OK(set_uncovered_payload_mode(request.head, out));
  return out;
}

// A body in aws-chunked framing whose sender has no x-amz-content-sha256 to say so: botocore with SigV2 or unsigned.
bool is_aws_chunked(const http::RequestHead& head) {
  const auto encodings = split(head.get("content-encoding"), ',');
  const auto named = [](std::string_view token) { return equals_ignoring_case(trim(token), "aws-chunked"); };
  return head.find("x-amz-decoded-content-length") && std::any_of(encodings.begin(), encodings.end(), named);
}

S3Error v2_is_off() {
  return S3Error(kInvalidRequest, "The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256.");
}

}  // namespace

S3Result<void> set_payload_mode(std::string_view value, Authentication& out) {
  if (value == "UNSIGNED-PAYLOAD") {
    out.payload = PayloadMode::unsigned_payload;
  } else if (value == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD") {
    out.payload = PayloadMode::streaming_signed;
  } else if (value == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER") {
    out.payload = PayloadMode::streaming_signed_trailer;
  } else if (value == "STREAMING-UNSIGNED-PAYLOAD-TRAILER") {
    out.payload = PayloadMode::streaming_unsigned_trailer;
  } else if (value == "STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD" ||
             value == "STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD-TRAILER") {
    return signature_v4a("x-amz-content-sha256");
  } else if (value.size() == 64 && is_lower_hex(value)) {
    out.payload = PayloadMode::signed_hash;
    out.payload_hash = value;
  } else {
    return S3Error(kInvalidArgument, std::string(kPayloadModes))
        .with("ArgumentName", "x-amz-content-sha256")
        .with("ArgumentValue", std::string(value));
  }
  return {};
}

S3Result<void> set_uncovered_payload_mode(const http::RequestHead& head, Authentication& out) {
  const std::string* value = head.find("x-amz-content-sha256");
  if (!value) {
    out.payload = is_aws_chunked(head) ? PayloadMode::streaming_unsigned_trailer : PayloadMode::unsigned_payload;
    return {};
  }
  TRY_OK(set_payload_mode(*value, out));
  if (out.payload == PayloadMode::streaming_signed || out.payload == PayloadMode::streaming_signed_trailer) {
    return S3Error(kInvalidRequest, "Signed chunks need a request that is signed with AWS4-HMAC-SHA256.");
  }
  return {};
}

std::optional<Credential> find_credential(const SignedRequest& request, std::string_view access_key) {
  return request.credentials.find_even_if_suspended(access_key, session_token(request));
}

S3Result<void> accept(const SignedRequest& request, const Credential& credential, Authentication& out) {
  if (credential.expires_us && request.now >= *credential.expires_us) return S3Error(kExpiredToken);
  if (credential.identity->suspended && !request.config.admits_suspended) return S3Error(kAccountSuspended);
  out.access_key = credential.access_key;
  out.session_token = session_token(request);
  out.identity = credential.identity;
  if (request.service == iam::Service::sts) out.secret_digest = sha256(as_bytes(credential.secret_key));
  if (credential.last_use) credential.last_use->note(request.now, request.service);
  return {};
}

S3Error signature_v4a(std::string_view header) {
  return S3Error(kNotImplemented, std::string(header).append(" asks for Signature Version 4A, which is not supported."))
      .with("Header", std::string(header));
}

S3Error unknown_access_key(const SignedRequest& request, std::string_view access_key) {
  if (!session_token(request).empty()) return S3Error(kInvalidToken);
  S3Error error(kInvalidAccessKeyId);
  if (access_key == "minioadmin") {
    error.message = "There is no default password. Set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD for the server.";
  }
  return std::move(error).with("AWSAccessKeyId", std::string(access_key));
}

S3Error signature_does_not_match(std::string_view access_key, std::string_view provided, std::string text) {
  std::string bytes = spaced_hex(text);
  return S3Error(kSignatureDoesNotMatch)
      .with("AWSAccessKeyId", std::string(access_key))
      .with("StringToSign", std::move(text))
      .with("SignatureProvided", std::string(provided))
      .with("StringToSignBytes", std::move(bytes));
}

S3Result<void> check_skew(const SignedRequest& request, WallMicros at, std::string_view sent) {
  const WallMicros apart = at > request.now ? at - request.now : request.now - at;
  const auto allowed = std::chrono::duration_cast<std::chrono::microseconds>(request.config.max_skew).count();
  if (apart <= static_cast<WallMicros>(allowed)) return {};
  return S3Error(kRequestTimeTooSkewed)
      .with("RequestTime", std::string(sent))
      .with("ServerTime", iso_date(request.now))
      .with("MaxAllowedSkewMilliseconds", std::to_string(allowed / 1000));
}

std::string spaced_hex(std::string_view text) {
  constexpr char kDigits[] = "0123456789abcdef";
  std::string out;
  out.reserve(text.size() * 3);
  for (const char c : text) {
    if (!out.empty()) out.push_back(' ');
    out.push_back(kDigits[static_cast<unsigned char>(c) >> 4]);
    out.push_back(kDigits[static_cast<unsigned char>(c) & 15]);
  }
  return out;
}

S3Result<Authentication> authenticate(const http::RequestHead& head, const CredentialSource& credentials,
                                      const AuthConfig& config, WallMicros now) {
  TRY(const RequestTarget target, RequestTarget::parse(head.target));
  TRY_OK(check_single_headers(head));
  const SignedRequest request{head, target, credentials, config, now};
  const std::string* authorization = head.find("authorization");
  if (authorization && authorization->empty()) authorization = nullptr;  // who says nothing is nobody
  const bool v4_query = has_any(target, {"X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Signature"});
  const bool v2_query = has_any(target, {"AWSAccessKeyId", "Signature"});
  if ((authorization != nullptr) + v4_query + v2_query > 1) {
    return several_mechanisms(authorization ? std::string_view(*authorization) : std::string_view());
  }
  if (!authorization && !v4_query && !v2_query) return authenticate_nobody(request);
  if (v4_query) return authenticate_v4_query(request);
  if (v2_query) return config.signature_v2 ? authenticate_v2_query(request) : v2_is_off();
  const std::string_view text = *authorization;
  if (text.starts_with("AWS4-HMAC-SHA256")) return authenticate_v4_header(request, text);
  if (text.starts_with("AWS4-ECDSA-P256-SHA256")) return signature_v4a("Authorization");
  if (text.starts_with("AWS ")) return config.signature_v2 ? authenticate_v2_header(request, text) : v2_is_off();
  return S3Error(kInvalidArgument, "Unsupported Authorization Type")
      .with("ArgumentName", "Authorization")
      .with("ArgumentValue", std::string(text));
}

S3Result<std::string_view> require_field(const SignedRequest& request, std::string_view name) {
  if (const std::string* value = request.head.find(to_lower(name))) return std::string_view(*value);
  return S3Error(kInvalidArgument, fmt::format("Bucket POST must contain a field named '{}'.  If it is specified, please "
                                               "check the order of the fields.", name))
      .with("ArgumentName", std::string(name))
      .with("ArgumentValue", "");
}

S3Result<Authentication> authenticate_form(const http::RequestHead& fields, const CredentialSource& credentials,
                                           const AuthConfig& config, WallMicros now) {
  const RequestTarget nothing;
  const SignedRequest request{fields, nothing, credentials, config, now};
  const auto has = [&](std::string_view name) { return fields.find(name) != nullptr; };
  if (has("x-amz-signature") || has("x-amz-algorithm") || has("x-amz-credential")) return authenticate_v4_form(request);
  if (has("signature") || has("awsaccesskeyid")) return config.signature_v2 ? authenticate_v2_form(request) : v2_is_off();
  if (has("policy")) return S3Error(kAccessDenied);
  Authentication out;
  out.anonymous = true;
  return out;
}

S3Result<Authentication> authenticate_for(iam::Service service, std::string_view body_sha256, const http::RequestHead& head,
                                          const CredentialSource& credentials, const AuthConfig& config, WallMicros now) {
  TRY(const RequestTarget target, RequestTarget::parse(head.target));
  TRY_OK(check_single_headers(head));
  const SignedRequest request{head, target, credentials, config, now, service, body_sha256};
  const std::string* authorization = head.find("authorization");
  const bool query = has_any(target, {"X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Signature"});
  if (authorization && query) return several_mechanisms(*authorization);
  if (query) return authenticate_v4_query(request);
  if (authorization && authorization->starts_with(kV4Algorithm)) return authenticate_v4_header(request, *authorization);
  if (authorization) return S3Error(kAuthorizationHeaderMalformed, "Requests for this service are signed with AWS4-HMAC-SHA256.");
  Authentication nobody;
  nobody.anonymous = true;
  return nobody;
}

}  // namespace gabion::gateway::s3
