// How people get into the console: by tenant, name, password and, who has enabled one, a code of his second factor. What they
// get is a session as STS gives them (Sessions), which their browser keeps, and no server. It ends with the user, when his
// password changes, and when he signs out. Thread-safe; what it is made from outlives it.
#pragma once

#include <string>
#include <string_view>

#include "gateway/iam_api/call.h"
#include "gateway/iam_api/password_sign_in.h"

namespace gabion::gateway::console {

using iam::api::SignInForm;

// Who is signed in.
struct Visitor {
  Visitor() = default;
  iam::IdentityPtr identity;
  std::string access_key, secret;
  WallMicros until = 0;
  bool must_change_password = false;  // before he may do anything else
};

class SignIn {
 public:
  explicit SignIn(const iam::api::Backend& backend) : backend_(backend) {}

  // What the browser is to keep. denied: something of it is not right, and nobody learns what. exhausted: too much was tried.
  task<Result<std::string>> enter(Context ctx, SignInForm form) const;
  // Whose it is; denied when it is nobody's, or not any more.
  Result<Visitor> find(std::string_view kept) const;
  // A new one for him, after his password has changed.
  Result<std::string> renew(const Visitor& visitor) const;
  // Ends all that he has, in whichever browser.
  task<Result<void>> leave(Context ctx, iam::IdentityPtr who) const;

 private:
  // For as long as he has the password that he has in `tenant`.
  Result<std::string> issue(const iam::TenantPtr& tenant, const iam::Identity& who, WallMicros mfa_us) const;

  const iam::api::Backend backend_;
};

}  // namespace gabion::gateway::console
