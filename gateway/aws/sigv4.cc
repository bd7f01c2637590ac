// Signature Version 4, in the Authorization header and in the query of a presigned URL.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html, sigv4-query-string-auth.html
#include <algorithm>

#include "common/crypto/digest.h"
#include "common/text.h"
#include "gateway/aws/mechanisms.h"
#include "gateway/aws/signing.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kCredentialForm = "<YOUR-AKID>/YYYYMMDD/REGION/SERVICE/aws4_request";
constexpr std::uint64_t kExpiresMax = 604800;  // a week, in seconds
constexpr std::uint64_t kMicros = 1000000;

// What a request says of its signature, in either place.
struct Claim {
  std::string_view access_key, date, region, service, terminal;
  std::string_view scope;  // all of these but the access key
  std::string_view signed_headers;
  std::string_view signature;
  std::string timestamp;
  std::string_view payload_hash;
  std::string_view left_out;  // the query parameter that the signature does not cover
};

// How each place words its complaints.
struct Wording {
  const ErrorCode& code;
  std::string_view credential_prefix;
  std::string_view date_prefix;
  S3Error credential(std::string_view text) const {
    return S3Error(code, std::string(credential_prefix).append(text));
  }
};

constexpr Wording kInHeader{kAuthorizationHeaderMalformed, "The authorization header is malformed; ",
                            "The authorization header is malformed; "};
constexpr Wording kInForm{kInvalidArgument, "Error parsing the X-Amz-Credential field; ", ""};
constexpr Wording kInQuery{kAuthorizationQueryParametersError, "Error parsing the X-Amz-Credential parameter; ", ""};

// "AK/20130524/us-east-1/s3/aws4_request", read from the right: an access key may hold a '/'.
bool split_credential(std::string_view credential, Claim& claim) {
  std::size_t end = credential.size();
  for (std::string_view* part : {&claim.terminal, &claim.service, &claim.region, &claim.date}) {
    const auto slash = credential.substr(0, end).rfind('/');
    if (slash == std::string_view::npos) return false;
    *part = credential.substr(slash + 1, end - slash - 1);
    end = slash;
  }
  claim.access_key = credential.substr(0, end);
  claim.scope = credential.substr(end + 1);
  return !claim.access_key.empty();
}

bool is_our_region(std::string_view region, const AuthConfig& config) {
  return config.any_region || region == config.region || region == "us-east-1" || region == "US";
}

S3Result<void> check_credential(std::string_view credential, const SignedRequest& request, const Wording& wording,
                                Claim& claim) {
  const AuthConfig& config = request.config;
  if (!split_credential(credential, claim)) {
    return wording.credential(fmt::format("the Credential is mal-formed; expecting \"{}\".", kCredentialForm));
  }
  const bool is_date = claim.date.size() == 8 && parse_u64(claim.date);
  if (!is_date) {
    return wording.credential(fmt::format(
        "incorrect date format \"{}\". This date in the credential must be in the format \"yyyyMMdd\".", claim.date));
  }
  if (!is_our_region(claim.region, config)) {
    return wording.credential(fmt::format("the region '{}' is wrong; expecting '{}'", claim.region, config.region))
        .with("Region", config.region);
  }
  if (claim.service != name_of(request.service)) {
    return wording.credential(
        fmt::format("incorrect service \"{}\". This endpoint belongs to \"{}\".", claim.service, name_of(request.service)));
  }
  if (claim.terminal != "aws4_request") {
    return wording.credential(
        fmt::format("incorrect terminal \"{}\". This endpoint uses \"aws4_request\".", claim.terminal));
  }
  return {};
}

S3Result<void> check_scope_day(const Claim& claim, const Wording& wording) {
  const std::string_view day = std::string_view(claim.timestamp).substr(0, 8);
  if (claim.date == day) return {};
  return S3Error(wording.code,
                 fmt::format("{}Invalid credential date \"{}\". This date is not the same as X-Amz-Date: \"{}\".",
                             wording.date_prefix, claim.date, day));
}

bool is_header_list(std::string_view list) {
  const auto names = split(list, ';');
  const auto is_name = [](std::string_view name) {
    const auto is_name_char = [](char c) { return c > ' ' && c < 0x7f && c != ':' && c != ',' && !(c >= 'A' && c <= 'Z'); };
    return !name.empty() && std::all_of(name.begin(), name.end(), is_name_char);
  };
  return std::all_of(names.begin(), names.end(), is_name);
}

// Host and all x-amz-* headers must be signed, or an intermediary could add meaning to a request. The payload hash is
// part of the canonical request in its own right, and so is a header that only repeats a parameter of a presigned URL.
S3Result<void> check_signed_headers(const http::RequestHead& head, std::string_view signed_headers,
                                    const std::vector<QueryParameter>& presigned = {}) {
  const auto names = split(signed_headers, ';');
  const auto is_signed = [&](std::string_view name) { return std::find(names.begin(), names.end(), name) != names.end(); };
  std::string missing;
  if (!is_signed("host")) missing = "host";
  for (const http::Header& header : head.headers) {
    if (!header.name.starts_with("x-amz-") || header.name == "x-amz-content-sha256" || is_signed(header.name)) continue;
    const auto repeats = [&header](const QueryParameter& signed_one) {
      return equals_ignoring_case(signed_one.name, header.name) && signed_one.value == header.value;
    };
    if (std::ranges::any_of(presigned, repeats)) continue;
    if (!missing.empty()) missing += ", ";
    missing += header.name;
  }
  if (missing.empty()) return {};
  return S3Error(kAccessDenied, "There were headers present in the request which were not signed")
      .with("HeadersNotSigned", std::move(missing));
}

// Whether the signature is one of `text`.
S3Result<Authentication> verify_text(const SignedRequest& request, const Claim& claim, std::string text, Authentication out) {
  const auto credential = find_credential(request, claim.access_key);
  const SigningKey& key =
      credential ? signing_key(credential->access_key, credential->secret_key, claim.date, claim.region, claim.service)
                 : signing_key({}, kSecretOfNobody, claim.date, claim.region, claim.service);
  std::string expected = key.hmac.sign_hex(text);
  const bool equal = equal_in_constant_time(expected, claim.signature);
  if (!credential) return unknown_access_key(request, claim.access_key);
  if (!equal) return signature_does_not_match(claim.access_key, claim.signature, std::move(text));
  TRY_OK(accept(request, *credential, out));
  out.seed_signature = std::move(expected);
  out.signing_key = key.raw;
  out.timestamp = claim.timestamp;
  out.scope = claim.scope;
  return out;
}

S3Result<Authentication> verify(const SignedRequest& request, const Claim& claim, Authentication out) {
  const std::string canonical = canonical_request(request.head, request.target, claim.signed_headers,
                                                  claim.payload_hash, claim.left_out);
  auto verified = verify_text(request, claim, string_to_sign(claim.timestamp, claim.scope, canonical), out);
  if (verified || verified.error().code != &kSignatureDoesNotMatch) return verified;
  const std::string as_sent = canonical_request(request.head, request.target, claim.signed_headers, claim.payload_hash,
                                                claim.left_out, ValueOrder::as_sent);
  // curl 7 and botocore sign the path of a given URL as it is, and a Location may have a colon or an encoded slash.
  const std::string_view path = request.target.raw_path;
  std::string with_sent_path = canonical;
  if (path.find(':') != std::string_view::npos || path.find("%2F") != std::string_view::npos) {
    with_sent_path.replace(request.head.method.size() + 1, canonical_path(request.target).size(), path);
  }
  for (const std::string_view other : {std::string_view(as_sent), std::string_view(with_sent_path)}) {
    if (other == canonical) continue;
    auto again = verify_text(request, claim, string_to_sign(claim.timestamp, claim.scope, other), out);
    if (again || again.error().code != &kSignatureDoesNotMatch) return again;
  }
  // Browsers send cookies to every port of a host: a page in anybody's bucket could read the console's in this answer.
  if (claim.signed_headers.find("cookie") != std::string_view::npos) return verified;
  return S3Error(verified.error())
      .with("CanonicalRequest", canonical)
      .with("CanonicalRequestBytes", spaced_hex(canonical));
}

S3Result<std::string_view> parse_authorization(std::string_view authorization, Claim& claim) {
  const auto malformed = [] {
    return S3Error(kAuthorizationHeaderMalformed,
                   "The authorization header is malformed; the authorization header requires three components: "
                   "Credential, SignedHeaders, and Signature.");
  };
  std::string_view rest = authorization.substr(kV4Algorithm.size());
  if (rest.empty() || (rest.front() != ' ' && rest.front() != '\t')) return malformed();
  std::string_view credential;
  for (const std::string_view part : split(rest, ',')) {
    const std::string_view text = trim(part);
    if (text.empty()) continue;
    const auto equals = text.find('=');
    if (equals == std::string_view::npos) return malformed();
    const std::string_view name = text.substr(0, equals);
    std::string_view* const value = name == "Credential"      ? &credential
                                    : name == "SignedHeaders" ? &claim.signed_headers
                                    : name == "Signature"     ? &claim.signature
                                                              : nullptr;
    if (!value || !value->empty()) return malformed();
    *value = text.substr(equals + 1);
  }
  if (credential.empty() || claim.signature.empty() || !is_header_list(claim.signed_headers)) return malformed();
  return credential;
}

// The time of a request: x-amz-date before Date. The string that is signed has the ISO form of either.
S3Result<WallMicros> header_time(const http::RequestHead& head, std::string& timestamp) {
  const std::string* amz = head.find("x-amz-date");
  const std::string_view text = amz ? std::string_view(*amz) : head.get("date");
  auto at = parse_amz_date(text);
  if (!at) at = parse_http_date(text);
  if (!at) return S3Error(kAccessDenied, "AWS authentication requires a valid Date or x-amz-date header");
  timestamp = amz_date(*at);
  return *at;
}

struct PresignedParameters {
  const QueryParameter *algorithm, *credential, *signature, *date, *signed_headers, *expires;
  explicit PresignedParameters(const RequestTarget& target)
      : algorithm(target.find("X-Amz-Algorithm")),
        credential(target.find("X-Amz-Credential")),
        signature(target.find("X-Amz-Signature")),
        date(target.find("X-Amz-Date")),
        signed_headers(target.find("X-Amz-SignedHeaders")),
        expires(target.find("X-Amz-Expires")) {}
  bool complete() const { return algorithm && credential && signature && date && signed_headers && expires; }
};

S3Result<std::uint64_t> parse_expires(std::string_view text) {
  const std::string_view digits = text.starts_with('-') ? text.substr(1) : text;
  const auto value = parse_u64(digits);
  const bool is_number = !digits.empty() && digits.find_first_not_of("0123456789") == std::string_view::npos;
  if (!is_number) return S3Error(kAuthorizationQueryParametersError, "X-Amz-Expires should be a number");
  if (digits.size() != text.size()) {
    return S3Error(kAuthorizationQueryParametersError, "X-Amz-Expires must be non-negative");
  }
  if (!value || *value > kExpiresMax) {
    return S3Error(kAuthorizationQueryParametersError,
                   "X-Amz-Expires must be less than a week (in seconds); that is, the given X-Amz-Expires must be less "
                   "than 604800 seconds");
  }
  return *value;
}

S3Result<void> check_window(const SignedRequest& request, WallMicros from, std::uint64_t expires) {
  const auto skew = std::chrono::duration_cast<std::chrono::microseconds>(request.config.max_skew).count();
  if (from > request.now + static_cast<WallMicros>(skew)) {
    return S3Error(kAccessDenied, "Request is not yet valid")
        .with("X-Amz-Date", iso_date(from))
        .with("ServerTime", iso_date(request.now));
  }
  const WallMicros until = from + expires * kMicros;
  if (request.now < until) return {};
  return S3Error(kAccessDenied, "Request has expired")
      .with("X-Amz-Expires", std::to_string(expires))
      .with("Expires", iso_date(until))
      .with("ServerTime", iso_date(request.now));
}

S3Result<void> check_algorithm(std::string_view algorithm) {
  if (algorithm == kV4Algorithm) return {};
  if (algorithm == "AWS4-ECDSA-P256-SHA256") return signature_v4a("X-Amz-Algorithm");
  return S3Error(kAuthorizationQueryParametersError,
                 "X-Amz-Algorithm only supports \"AWS4-HMAC-SHA256 and AWS4-ECDSA-P256-SHA256\"");
}

// A presigned URL covers no body unless it says so.
std::string_view presigned_payload_hash(const SignedRequest& request) {
  if (!request.body_sha256.empty()) return request.body_sha256;
  if (const QueryParameter* parameter = request.target.find("X-Amz-Content-Sha256")) return parameter->value;
  if (const std::string* header = request.head.find("x-amz-content-sha256")) return *header;
  return "UNSIGNED-PAYLOAD";
}

}  // namespace

S3Result<Authentication> authenticate_v4_header(const SignedRequest& request, std::string_view authorization) {
  Claim claim;
  TRY(const std::string_view credential, parse_authorization(authorization, claim));
  TRY_OK(check_credential(credential, request, kInHeader, claim));
  TRY(const WallMicros at, header_time(request.head, claim.timestamp));
  TRY_OK(check_scope_day(claim, kInHeader));
  const std::string* payload_hash = request.head.find("x-amz-content-sha256");
  claim.payload_hash = payload_hash ? std::string_view(*payload_hash) : std::string_view();
  if (!request.body_sha256.empty()) claim.payload_hash = request.body_sha256;
  const auto missing = [] { return S3Error(kInvalidRequest, "Missing required header for this request: x-amz-content-sha256"); };
  const bool lacks_hash = claim.payload_hash.empty();
  if (lacks_hash && !request.config.optional_payload_hash) return missing();
  Authentication out;
  TRY_OK(set_payload_mode(lacks_hash ? "UNSIGNED-PAYLOAD" : claim.payload_hash, out));
  // curl 7 signs the hash of no bytes, also when it uploads a file.
  if (lacks_hash) claim.payload_hash = kSha256OfNothing;
  TRY_OK(check_skew(request, at, claim.timestamp));
  TRY_OK(check_signed_headers(request.head, claim.signed_headers));
  auto verified = verify(request, claim, std::move(out));
  const bool may_cover_body = lacks_hash && request.head.content_length.value_or(0) != 0;
  if (may_cover_body && !verified && verified.error().code == &kSignatureDoesNotMatch) return missing();
  return verified;
}

S3Result<Authentication> authenticate_v4_query(const SignedRequest& request) {
  const PresignedParameters given(request.target);
  if (!given.complete()) {
    return S3Error(kAuthorizationQueryParametersError,
                   "Query-string authentication version 4 requires the X-Amz-Algorithm, X-Amz-Credential, "
                   "X-Amz-Signature, X-Amz-Date, X-Amz-SignedHeaders, and X-Amz-Expires parameters.");
  }
  TRY_OK(check_algorithm(given.algorithm->value));
  Claim claim;
  TRY_OK(check_credential(given.credential->value, request, kInQuery, claim));
  const auto at = parse_amz_date(given.date->value);
  if (!at) {
    return S3Error(kAuthorizationQueryParametersError,
                   "X-Amz-Date must be in the ISO8601 Long Format \"yyyyMMdd'T'HHmmss'Z'\"");
  }
  claim.timestamp = given.date->value;
  TRY_OK(check_scope_day(claim, kInQuery));
  TRY(const std::uint64_t expires, parse_expires(given.expires->value));
  if (!is_header_list(given.signed_headers->value)) {
    return S3Error(kAuthorizationQueryParametersError, "X-Amz-SignedHeaders is malformed");
  }
  claim.signed_headers = given.signed_headers->value;
  claim.signature = given.signature->value;
  claim.payload_hash = presigned_payload_hash(request);
  claim.left_out = "X-Amz-Signature";
  Authentication out;
  out.presigned = true;
  TRY_OK(set_payload_mode(claim.payload_hash, out));
  TRY_OK(check_window(request, *at, expires));
  TRY_OK(check_signed_headers(request.head, claim.signed_headers, request.target.query));
  return verify(request, claim, std::move(out));
}

// The text that is signed is the policy document, as the form has it.
S3Result<Authentication> authenticate_v4_form(const SignedRequest& request) {
  TRY(const std::string_view policy, require_field(request, "policy"));
  TRY(const std::string_view algorithm, require_field(request, "X-Amz-Algorithm"));
  TRY(const std::string_view credential, require_field(request, "X-Amz-Credential"));
  TRY(const std::string_view date, require_field(request, "X-Amz-Date"));
  Claim claim;
  TRY(claim.signature, require_field(request, "X-Amz-Signature"));
  TRY_OK(check_algorithm(algorithm));
  TRY_OK(check_credential(credential, request, kInForm, claim));
  if (!parse_amz_date(date)) {
    return S3Error(kInvalidArgument, "X-Amz-Date must be in the ISO8601 Long Format \"yyyyMMdd'T'HHmmss'Z'\"");
  }
  claim.timestamp = date;
  TRY_OK(check_scope_day(claim, kInForm));
  return verify_text(request, claim, std::string(policy), Authentication());
}

}  // namespace gabion::gateway::s3
