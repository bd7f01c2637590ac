// Authenticator maps Swift tokens to identities and account names to tenants. It accepts the tokens that this cluster issues
// (tokens.h) and, if configured, those of an external Keystone. Signatures are checked elsewhere: see web/api.h.
// Thread-safe. Everything it is given must outlive it.
#pragma once

#include <string>
#include <string_view>

#include "gateway/http/exchange.h"
#include "gateway/iam/identity.h"

namespace gabion::gateway::swift {

class ExternalKeystone;
class Tokens;

inline constexpr std::string_view kAccountPrefix = "AUTH_";

// X-Auth-Token, or else X-Storage-Token; empty if there is neither.
std::string_view token_of(const http::RequestHead& head);

class Authenticator {
 public:
  struct Caller {
    // nullptr: the request has no token. `operates` marks a reseller admin. ACLs name the caller as TENANT:NAME.
    iam::IdentityPtr identity;
    std::string access_key;  // the key that the token was issued for, for the audit log; empty for an external token
  };

  // `keystone` may be nullptr.
  Authenticator(const Tokens& tokens, ExternalKeystone* keystone) : tokens_(tokens), keystone_(keystone) {}

  // First waits for the account directory if it is out of date, also without a token. denied: the token is invalid or expired
  // (401). Any other error is temporary (503). `head` must outlive the task.
  task<Result<Caller>> authenticate(Context ctx, const http::RequestHead& head) const;
  // The tenant of "AUTH_<tenant>" or "AUTH_<mapped Keystone project>", which need not exist; empty for any other name.
  std::string tenant_of(std::string_view account) const;

 private:
  const Tokens& tokens_;
  ExternalKeystone* const keystone_;
};

}  // namespace gabion::gateway::swift
