// The sessions of the console. They are STS sessions (iam::api::Sessions) whose secret never leaves the server, and no node
// stores their tokens. A browser holds one in two halves, and needs both: a cookie that scripts cannot read, and a key that the
// other ports of the host never receive. Thread-safe; the backend must outlive it.
#pragma once

#include <string>
#include <string_view>

#include "gateway/iam_api/call.h"
#include "gateway/iam_api/password_sign_in.h"

namespace gabion::gateway::console {

// A signed-in user, or a tenant's root.
struct Visitor {
  Visitor() = default;
  std::string cookie() const;
  std::string key() const;
  // For how long the cookie is kept if the user stays signed in; otherwise 0.
  std::uint64_t stay_seconds() const;

  iam::IdentityPtr identity;
  iam::api::SessionClaims claims;
  std::string token;
  bool must_change_password = false;  // before anything else is allowed
};

// The ways to sign in fail with denied, which does not tell what was wrong, or with exhausted after too many attempts.
class SignIn {
 public:
  // Without `admits_operators`, neither the root of the default tenant nor an operator can use the admin API.
  SignIn(const iam::api::Backend& backend, bool admits_operators) : backend_(backend), admits_operators_(admits_operators) {}

  // With `stays`, the session lasts 30 days instead of 12 hours, unless the tenant forbids that.
  task<Result<Visitor>> with_password(Context ctx, iam::api::SignInForm form, bool stays) const;
  // For a tenant's root, which has no password.
  task<Result<Visitor>> with_root_key(Context ctx, std::string access_key, std::string secret_key) const;
  // For a user whom the identity provider has vouched for.
  Result<Visitor> as_vouched_user(std::string_view tenant_name, std::string_view user_id) const;

  // denied if the halves are not those of one session, or the session has ended.
  Result<Visitor> find(std::string_view cookie, std::string_view key) const;
  // A new session, after a change of the password has ended the visitor's.
  Result<Visitor> renew(const Visitor& visitor) const;
  // Ends the visitor's session. `visitor` must outlive the task.
  task<Result<void>> leave(Context ctx, const Visitor& visitor) const;

 private:
  Result<Visitor> issue(const iam::TenantPtr& tenant, const iam::Identity& who, iam::api::SessionClaims claims,
                        bool stays = false) const;
  Result<Visitor> open(std::string_view token) const;

  const iam::api::Backend backend_;
  const bool admits_operators_;
};

}  // namespace gabion::gateway::console
