// Admin keys at the admin port: how they are found, and which operations each permission includes. Thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/iam/credentials.h"

namespace gabion::serve {

// Any one of them allows the request. Empty: no admin key may send it. `route` is what follows kAdminPrefix.
std::vector<std::string> permissions_for(std::string_view method, std::string_view route);

// denied, with the permission that the key lacks.
Result<void> check_permission(const gateway::iam::Identity& key, std::string_view method, std::string_view route);

// The admin keys, and behind them all that `others` knows. Both must outlive it. Before an admin key is trusted,
// confirm_admin_keys() must have succeeded.
class WithAdminKeys final : public gateway::iam::FixedCredentials {
 public:
  WithAdminKeys(const gateway::iam::CredentialSource& others, const Clock& clock) : others_(others), clock_(clock) {}

  std::optional<gateway::iam::Credential> find(std::string_view access_key, std::string_view session_token) const override;
  std::optional<gateway::iam::Credential> find_even_if_suspended(std::string_view access_key,
                                                                 std::string_view session_token) const override;
  // One that has expired has `expires_us` 0.
  std::optional<gateway::iam::Credential> find_admin_key(std::string_view access_key) const;

 private:
  const gateway::iam::CredentialSource& others_;
  const Clock& clock_;
};

// unavailable: a key may have been revoked without this node's knowledge.
task<Result<void>> confirm_admin_keys(gateway::iam::CredentialSource& source, Context ctx);

}  // namespace gabion::serve
