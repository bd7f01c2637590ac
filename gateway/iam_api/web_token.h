// JSON Web Tokens as OpenID Connect providers sign them, and the keys to check them with. What a token claims counts for nothing
// before WebKeys::verify() has agreed. Parsers of bytes from outside: bounded. Plain values.
// Sources: RFC 7515 (signatures), 7517 and 7518 (keys), 7519 (claims); OpenID Connect Core section 2.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/result.h"

struct evp_pkey_st;

namespace gabion::gateway::iam::api {

inline constexpr std::size_t kWebTokenBytesMax = 20'000;  // AWS's limit

struct WebToken {
  // Those that AWS takes. "none" and the symmetric ones would let everybody sign.
  enum class Algorithm { rs256, rs384, rs512, es256, es384, es512 };

  // invalid: it is no such token, or lacks a claim that OpenID Connect demands.
  static Result<WebToken> parse(std::string_view text);

  Algorithm algorithm = Algorithm::rs256;
  std::string key_id;       // may be empty
  std::string signed_text;  // what the signature covers
  std::string signature;    // raw

  std::string claims;  // all of them, as JSON
  std::string issuer;
  std::string subject;
  std::vector<std::string> audiences;
  std::string authorized_party;  // azp; may be empty
  std::vector<std::string> methods;   // amr
  std::string email, email_verified;  // may be empty; the second is "true" or "false"
  WallMicros expires_us = 0;
  std::optional<WallMicros> not_before_us;
  std::string client;  // whom it was issued for, once IdentityProviders has found him among those registered
};

class WebKeys {
 public:
  // A JSON Web Key Set. Keys of other kinds are left out; invalid when it is no set at all.
  static Result<WebKeys> parse(std::string_view json);

  bool has(std::string_view key_id) const;
  // denied: no key of the set has signed it.
  Result<void> verify(const WebToken& token) const;

 private:
  struct Key {
    std::string id;
    std::string_view curve;  // as JSON Web Keys name it; empty: RSA
    std::shared_ptr<evp_pkey_st> key;
  };
  std::vector<Key> keys_;
};

}  // namespace gabion::gateway::iam::api
