#include "gateway/swift/auth/tokens.h"

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::swift {
namespace {

// After the prefix, in hexadecimal: MAC, time of issue, time of expiry, access key id.
constexpr std::size_t kTokenMacBytes = 24;
constexpr std::size_t kTokenTimesBytes = 16;
constexpr std::size_t kTokenTextMax = 1024;

std::string token_mac(const SecretKey& master, std::string_view claims, const iam::Credential& credential) {
  std::string message = "gabion swift token";
  for (const std::string_view part :
       {claims, std::string_view(credential.identity->id), std::string_view(credential.secret_key)}) {
    append_be32(message, static_cast<std::uint32_t>(part.size()));
    message += part;
  }
  return hmac_sha256(as_text(master.view()), message).substr(0, kTokenMacBytes);
}

}  // namespace

std::string_view user_name(const iam::Identity& identity) {
  return std::string_view(identity.arn).substr(identity.arn.find_last_of("/:") + 1);
}

std::vector<std::string> Tokens::keys_of(std::string_view user) const {
  std::vector<std::string> keys;
  if (directory_.find_even_if_suspended(user, {})) keys.emplace_back(user);
  const auto colon = user.find(':');
  const iam::TenantPtr tenant = colon == std::string_view::npos ? nullptr : directory_.tenant(user.substr(0, colon));
  if (!tenant) return keys;
  const std::string_view name = user.substr(colon + 1);
  for (const iam::TenantView::Key& key : tenant->keys()) {
    if (equals_ignoring_case(user_name(*key.identity), name) || key.id == name) keys.push_back(key.id);
  }
  const std::string root_key = directory_.root_key();  // the default tenant's record does not list it
  if (tenant->name() == iam::kDefaultTenant && (name == "root" || name == root_key)) keys.push_back(root_key);
  return keys;
}

std::optional<iam::Credential> Tokens::find_credential(std::string_view user, std::string_view secret) const {
  for (const std::string& key : keys_of(user)) {
    auto credential = directory_.find_even_if_suspended(key, {});
    if (credential && equal_in_constant_time(credential->secret_key, secret)) return credential;
  }
  return std::nullopt;
}

std::optional<Token> Tokens::sign_in(std::string_view user, std::string_view secret) const {
  const auto credential = find_credential(user, secret);
  if (!credential) return std::nullopt;
  const WallMicros now = clock_.wall();
  if (credential->last_use) credential->last_use->note(now, iam::Service::s3);
  return Token{credential->access_key, credential->identity, now, now + options_.lifetime_us};
}

std::optional<std::string> Tokens::encode(const Token& token) const {
  const auto credential = directory_.find(token.access_key, {});
  if (!credential) return std::nullopt;
  std::string claims;
  append_be64(claims, token.issued_us);
  append_be64(claims, token.expires_us);
  claims += token.access_key;
  return std::string(kTokenPrefix) + hex_encode(as_bytes(token_mac(options_.master.current(), claims, *credential) + claims));
}

Result<Token> Tokens::verify(std::string_view text) const {
  const auto invalid = [] { return Error(Errc::denied, "The token is not valid. Sign in again."); };
  if (!text.starts_with(kTokenPrefix) || text.size() > kTokenTextMax) return invalid();
  const auto bytes = hex_decode(text.substr(kTokenPrefix.size()));
  if (!bytes || bytes->size() <= kTokenMacBytes + kTokenTimesBytes) return invalid();
  const std::string_view mac = std::string_view(*bytes).substr(0, kTokenMacBytes);
  const std::string_view claims = std::string_view(*bytes).substr(kTokenMacBytes);
  auto credential = directory_.find_even_if_suspended(claims.substr(kTokenTimesBytes), {});
  if (!credential) return invalid();
  const auto signed_by = [&](const SecretKey& key) { return equal_in_constant_time(token_mac(key, claims, *credential), mac); };
  if (std::ranges::none_of(options_.master.all(), signed_by)) return invalid();
  const WallMicros now = clock_.wall(), expires = load_be64(claims.data() + 8);
  if (now >= expires) return Error(Errc::denied, "The token has expired. Sign in again.");
  if (credential->identity->suspended) return iam::account_suspended();
  if (credential->last_use) credential->last_use->note(now, iam::Service::s3);
  return Token{std::move(credential->access_key), std::move(credential->identity), load_be64(claims.data()), expires};
}

}  // namespace gabion::gateway::swift
