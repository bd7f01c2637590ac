// OpenIdChecks disables the users whom the OpenID Connect provider no longer admits, while this node holds the lease. A provider
// reports that only by rejecting a refresh token. The user returns when the token works again, or at the next sign-in. Everything
// that it is given must outlive it.
#pragma once

#include <string>

#include "common/periodic.h"
#include "gateway/console/openid.h"
#include "gateway/iam_api/call.h"

namespace gabion::serve {

class Storage;

class OpenIdChecks final : public Periodic {
 public:
  OpenIdChecks(Storage& storage, const gateway::iam::api::Backend& backend, const gateway::console::OpenId& openid,
               Duration interval);

 private:
  task<Result<void>> step(Context) override;
  task<Result<void>> check(gateway::iam::User user);
  task<Result<void>> change(gateway::iam::Accounts::Edit edit);
  Context soon() const;

  const gateway::iam::api::Backend& backend_;
  const gateway::console::OpenId& openid_;
};

}  // namespace gabion::serve
