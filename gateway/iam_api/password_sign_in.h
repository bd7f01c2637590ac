// The check of a user's password and second factor, shared by the console and by the sign-in of devices, so that both have the
// same rules and count against the same limits. Thread-safe. References must outlive the tasks.
#pragma once

#include <string>
#include <string_view>

#include "gateway/http/exchange.h"
#include "gateway/http/shares.h"
#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

// Whether the request came over TLS, also behind a trusted proxy, or from this machine.
bool may_carry_password(const http::RequestHead& head);

struct SignInForm {
  SignInForm() = default;
  // Drops the spaces that keyboards add around names and inside codes, and the capitals in the tenant's name.
  void tidy();

  std::string tenant, user, password, code;
  bool asks_for_code = false;  // a right password without the code fails with code_needed()
};

// "tenant/user" for the audit log. Empty if there is no such user, since the name may then be a password in the wrong field.
std::string claimed_user(const Backend& backend, const SignInForm& form);

// Counts a sign-in against the limit of its address while it lives.
class SignInAttempt {
 public:
  static constexpr std::string_view kTooMany = "Too many sign-in attempts from your address. Please try again later.";

  SignInAttempt(const Backend& backend, std::string_view peer) : share_(backend.sessions.signing_in(), peer) {}
  bool is_over_limit() const;

 private:
  const http::Shares::Share share_;
};

struct SignedInUser {
  SignedInUser() = default;

  IdentityPtr identity;
  TenantPtr tenant;       // as it was before the password was checked, which may have changed since
  WallMicros mfa_us = 0;  // 0: without a second factor
  bool by_directory = false;
};

// sign_in_failed() if anything is wrong. exhausted: too many attempts. The caller must check Identity::suspended.
task<Result<SignedInUser>> check_sign_in(const Backend& backend, Context ctx, SignInForm form);
// denied, without telling what was wrong.
inline constexpr const char *kWrongSignIn = "wrong_sign_in", *kLacksCode = "lacks_code";  // the reasons of these two
Error sign_in_failed();
Error code_needed();

// Whether the password is a temporary one, or has expired.
bool must_change_password(const Tenant& tenant, const Password& password, WallMicros now);

}  // namespace gabion::gateway::iam::api
