// Tokens exchanges access keys for Swift tokens and verifies them. A token holds its lifetime and access key id, with an HMAC
// under the master key that also covers the secret key. Nothing is stored, so every gateway accepts it. It stops working when
// the access key does, or when the master key is replaced. Thread-safe. The directory and the clock must outlive it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/master_keys.h"
#include "gateway/iam/directory.h"

namespace gabion::gateway::swift {

inline constexpr std::string_view kTokenPrefix = "AUTH_tk";

struct Token {
  std::string access_key;
  iam::IdentityPtr identity;
  WallMicros issued_us = 0, expires_us = 0;
};

// The user's name, also for a key with its own policy; "root" for a tenant's root.
std::string_view user_name(const iam::Identity& identity);

class Tokens {
 public:
  struct Options {
    MasterKeys master;
    WallMicros lifetime_us = 0;
  };
  Tokens(iam::Directory& directory, Clock& clock, Options options)
      : directory_(directory), clock_(clock), options_(std::move(options)) {}

  // The ids of the active keys of `user`, which is TENANT:USER or an access key id.
  std::vector<std::string> keys_of(std::string_view user) const;
  // nullopt unless `secret` is the secret of one of its active keys. The caller must check Identity::suspended.
  std::optional<Token> sign_in(std::string_view user, std::string_view secret) const;
  // nullopt if the token's key is gone.
  std::optional<std::string> encode(const Token& token) const;
  // denied: malformed, forged, expired, its key is gone, or iam::account_suspended().
  Result<Token> verify(std::string_view text) const;

  iam::Directory& directory() const { return directory_; }

 private:
  std::optional<iam::Credential> find_credential(std::string_view user, std::string_view secret) const;

  iam::Directory& directory_;
  Clock& clock_;
  const Options options_;
};

}  // namespace gabion::gateway::swift
