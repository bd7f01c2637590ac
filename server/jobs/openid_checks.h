// OpenIdChecks disables the users whom the OpenID Connect provider no longer admits, while this node holds the lease. A provider
// reports that only by rejecting a refresh token. The user returns when the token works again, or at the next sign-in. Everything
// that it is given must outlive it.
#pragma once

#include <string>

#include "common/stop_flag.h"
#include "gateway/console/openid.h"
#include "gateway/iam_api/call.h"
#include "gateway/upkeep/claims.h"

namespace gabion::serve {

class Storage;

class OpenIdChecks {
 public:
  OpenIdChecks(Storage& storage, const gateway::iam::api::Backend& backend, const gateway::console::OpenId& openid,
               Duration interval);

  // Both on the same executor, which has one thread.
  void start(const Executor& executor);
  task<void> stop();

 private:
  task<void> run();
  task<bool> holds_lease();
  task<Result<void>> check_all();
  task<Result<void>> check(gateway::iam::User user);
  task<Result<void>> change(gateway::iam::Accounts::Edit edit);
  Context soon() const;

  const gateway::iam::api::Backend& backend_;
  const gateway::console::OpenId& openid_;
  const Duration interval_;
  gateway::upkeep::Claims claims_;
  gateway::upkeep::Post lease_;
  StopFlag stopping_;
  Gate gate_;
};

}  // namespace gabion::serve
