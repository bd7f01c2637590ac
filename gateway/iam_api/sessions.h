// Sessions knows the temporary credentials that STS hands out, beside the lasting ones of the directory: whoever verifies
// signatures asks here for both. A session is its token and nothing else (session_token.h); it is over when its user, role or
// tenant is not let in any more, when the key that asked for it is not or has another secret, or when the sessions of its role
// are revoked. Thread-safe. All that is given outlives it.
#pragma once

#include <array>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "gateway/http/shares.h"
#include "gateway/iam/credentials.h"
#include "gateway/iam/directory.h"
#include "gateway/iam_api/session_token.h"

namespace gabion::gateway::iam::api {

inline constexpr WallMicros kSignInTime = WallMicros{12} * 3600 * 1'000'000;  // of a console session without "Stay signed in"

// Of a console session. Forbidding "Stay signed in" also shortens the sessions that exist.
WallMicros session_end(const Tenant& tenant, WallMicros issued, WallMicros expires);

class Sessions final : public CredentialSource {
 public:
  Sessions(MasterKeys master, Directory& directory, Rng& rng)
      : master_(std::move(master)), directory_(directory), rng_(rng) {}

  std::optional<Credential> find(std::string_view access_key, std::string_view session_token) const override;
  std::optional<Credential> find_even_if_suspended(std::string_view access_key, std::string_view session_token) const override;
  bool has_tenant(std::string_view name) const override { return directory_.has_tenant(name); }
  std::string tenant_named(std::string_view account) const override { return directory_.tenant_named(account); }
  TenantPtr tenant(std::string_view name) const override { return directory_.tenant(name); }
  bool deduplicates(std::string_view tenant, std::string_view bucket) const override {
    return directory_.deduplicates(tenant, bucket);
  }
  bool compresses(std::string_view tenant, std::string_view bucket) const override {
    return directory_.compresses(tenant, bucket);
  }
  TenantTraits traits(std::string_view tenant) const override { return directory_.traits(tenant); }
  std::string tenant_of_email(std::string_view email) const override { return directory_.tenant_of_email(email); }
  std::string default_class(std::string_view tenant) const override { return directory_.default_class(tenant); }
  Result<SwiftAccount> swift_account(std::string_view tenant) const override { return directory_.swift_account(tenant); }
  Result<std::string> open_secret(std::string_view tenant, std::string_view sealed, std::string_view purpose) const override {
    return directory_.open_secret(tenant, sealed, purpose);
  }
  bool current() const override { return directory_.current(); }
  task<Result<void>> catch_up(Context ctx) override { return directory_.catch_up(ctx); }

  struct Issued {
    Issued() = default;
    std::string access_key, secret_key, token;
    WallMicros expires_us = 0;
    IdentityPtr identity;
  };
  // Draws the keys; all else in `claims` is the caller's to decide. too_large: its policies do not fit into a token. invalid: one
  // of them cannot be read. denied: its principal is not let in.
  Result<Issued> issue(SessionClaims claims) const;

  // What a token says, whether or not its session is over. denied: no master key has sealed it.
  Result<SessionClaims> claims_of(std::string_view token) const;

  // The sign-ins that wait for their passwords to be checked, by address. See SignInAttempt.
  http::Shares& signing_in() { return signing_in_; }

 private:
  // What was made of a token, as long as nothing changes in its tenant.
  struct Known {
    Known() = default;
    SessionClaims claims;
    TenantPtr tenant;
    Credential credential;
  };
  struct Shard {
    std::mutex mutex;
    std::unordered_map<std::string, Known> known;  // by token
  };

  Result<Credential> make_credential(const SessionClaims& claims, const TenantView& tenant) const;
  Result<IdentityPtr> make_identity(const SessionClaims& claims, const TenantView& tenant) const;
  IdentityPtr signed_in_as(const SessionClaims& claims, const TenantView& tenant) const;
  IdentityPtr owner_of(const SessionClaims& claims, const TenantView& tenant) const;

  const MasterKeys master_;
  Directory& directory_;
  Rng& rng_;
  mutable std::array<Shard, 16> shards_;
  http::Shares signing_in_;
};

}  // namespace gabion::gateway::iam::api
