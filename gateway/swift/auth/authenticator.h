// Authenticator maps Swift tokens to identities and account names to tenants. It accepts the tokens that this cluster issues
// (tokens.h) and, if configured, those of an external Keystone. Signatures are checked elsewhere: see web/api.h.
// Thread-safe. Everything it is given must outlive it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/exchange.h"
#include "gateway/iam/identity.h"

namespace gabion::gateway::iam {
class Directory;
}

namespace gabion::gateway::swift {

class ExternalKeystone;
class Tokens;

inline constexpr std::string_view kAccountPrefix = "AUTH_";
// SERVICE_acme is the tenant "service-acme", where services such as Glance keep data for the users of acme.
inline constexpr std::string_view kServiceAccountPrefix = "SERVICE_";
inline constexpr std::string_view kServiceTenantPrefix = "service-";

// X-Auth-Token, or else X-Storage-Token; empty if there is neither.
std::string_view token_of(const http::RequestHead& head);

class Authenticator {
 public:
  struct Caller {
    // nullptr: the request has no token. `operates` marks a reseller admin. ACLs name the caller as TENANT:NAME.
    iam::IdentityPtr identity;
    std::string access_key;  // the key that the token was issued for, for the audit log; empty for an external token
  };

  // `keystone` may be nullptr. `service_users` are the TENANT:USER names whose tokens count in X-Service-Token.
  Authenticator(const Tokens& tokens, ExternalKeystone* keystone, std::vector<std::string> service_users = {})
      : tokens_(tokens), keystone_(keystone), service_users_(std::move(service_users)) {}

  // First waits for the account directory if it is out of date, also without a token. denied: the token is invalid or expired
  // (401). Any other error is temporary (503). `head` must outlive the task.
  task<Result<Caller>> authenticate(Context ctx, const http::RequestHead& head) const;
  // The identity with which `caller` acts in the service account `tenant`. If that belongs to the caller's tenant and the token
  // is a service's, the caller has the same policies there as in its own account. Otherwise it is unchanged. Errors as above.
  task<Result<iam::IdentityPtr>> with_service_token(iam::IdentityPtr caller, std::string tenant, std::string token) const;

  // The tenant of an account name, which need not exist; empty for an unknown prefix. After the prefix comes a tenant's name or a
  // mapped Keystone project.
  std::string tenant_of(std::string_view account) const;
  const iam::Directory& directory() const;

 private:
  task<Result<bool>> is_service(std::string token) const;

  const Tokens& tokens_;
  ExternalKeystone* const keystone_;
  const std::vector<std::string> service_users_;
};

}  // namespace gabion::gateway::swift
