#include "gateway/links/tokens.h"

#include <span>
#include <utility>

#include "common/crypto/aead.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::links {
namespace {

// Without the characters that are easily confused: 0, O, I and l.
constexpr std::string_view kTokenAlphabet = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
constexpr std::size_t kTokenLength = 22, kLinkIdBytes = 16;

// A session is, in hexadecimal: its end, a nonce, and the MAC of both.
constexpr std::size_t kSessionNonceBytes = 12, kSessionClaimBytes = 8 + kSessionNonceBytes, kSessionMacBytes = 16;

std::string sign_session(std::string_view key, std::string_view claims) {
  return hex_encode(as_bytes(std::string(claims) + hmac_sha256(key, claims).substr(0, kSessionMacBytes)));
}

constexpr std::string_view kPageTokenPurpose = "page token";

SecretKey key_for(std::string_view key, std::string_view purpose) {
  return SecretKey::from_raw(hmac_sha256(key, purpose)).value();
}

}  // namespace

std::string random_bytes(Rng& rng, std::size_t count) {
  std::string out(count, '\0');
  rng.fill(std::as_writable_bytes(std::span(out)));
  return out;
}

std::string new_token(Rng& rng) {
  std::string out(kTokenLength, '\0');
  for (char& c : out) c = kTokenAlphabet[rng.below(kTokenAlphabet.size())];
  return out;
}

std::optional<std::string> id_of_token(std::string_view token) {
  if (token.size() != kTokenLength || token.find_first_not_of(kTokenAlphabet) != std::string_view::npos) return std::nullopt;
  return hex_encode(as_bytes(sha256(as_bytes(token)).substr(0, kLinkIdBytes)));
}

bool is_link_id(std::string_view text) {
  return text.size() == 2 * kLinkIdBytes && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string new_session(std::string_view key, WallMicros expires, Rng& rng) {
  std::string claims;
  append_be64(claims, expires);
  return sign_session(key, claims + random_bytes(rng, kSessionNonceBytes));
}

std::optional<WallMicros> session_end(std::string_view key, std::string_view session) {
  if (session.size() != 2 * (kSessionClaimBytes + kSessionMacBytes)) return std::nullopt;
  const auto claims = hex_decode(session.substr(0, 2 * kSessionClaimBytes));
  if (!claims || !equal_in_constant_time(sign_session(key, *claims), session)) return std::nullopt;
  return load_be64(claims->data());
}

std::string seal_page_token(std::string_view key, std::string_view token, Rng& rng) {
  return token.empty() ? std::string() : seal_for_visitor(key, kPageTokenPurpose, token, rng);
}

std::optional<std::string> open_page_token(std::string_view key, std::string_view sealed) {
  if (sealed.empty()) return std::string();
  return open_from_visitor(key, kPageTokenPurpose, sealed);
}

std::string seal_for_visitor(std::string_view key, std::string_view purpose, std::string_view text, Rng& rng) {
  return hex_encode(as_bytes(wrap(key_for(key, purpose), as_bytes(text), purpose, rng)));
}

std::optional<std::string> open_from_visitor(std::string_view key, std::string_view purpose, std::string_view sealed) {
  auto text = unwrap(key_for(key, purpose), hex_decode(sealed).value_or(""), purpose);
  return text ? std::optional(*std::move(text)) : std::nullopt;
}

std::string_view session_cookie(std::string_view header) {
  for (const std::string_view cookie : split(header, ';')) {
    const std::size_t equals = cookie.find('=');
    if (equals != std::string_view::npos && trim(cookie.substr(0, equals)) == kSessionCookie)
      return trim(cookie.substr(equals + 1));
  }
  return {};
}

}  // namespace gabion::gateway::links
