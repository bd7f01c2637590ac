#include "gateway/iam_api/session_token.h"

#include "common/check.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::string_view kPurpose = "gabion session";

}  // namespace

SecretKey session_key(const SecretKey& master) {
  auto key = SecretKey::from_raw(hmac_sha256(as_text(master.view()), kPurpose));
  GABION_CHECK(key.has_value(), "a digest is as long as a key");
  return *key;
}

Result<std::string> seal_session(const SecretKey& key, const SessionClaims& claims, Rng& rng) {
  std::string token = base64_encode(as_bytes(wrap(key, as_bytes(claims.SerializeAsString()), kPurpose, rng)));
  if (token.size() > kSessionTokenBytesMax) return Error(Errc::too_large, "the session policies are too long for a token");
  return token;
}

Result<SessionClaims> open_session(const SecretKey& key, std::string_view token) {
  const auto sealed = token.size() <= kSessionTokenBytesMax ? base64_decode(token) : std::nullopt;
  if (!sealed) return Error(Errc::denied, "malformed session token");
  TRY(const std::string plain, unwrap(key, *sealed, kPurpose));
  SessionClaims claims;
  if (!claims.ParseFromString(plain)) return Error(Errc::denied, "malformed session token");
  return claims;
}

}  // namespace gabion::gateway::iam::api
