// LdapSync synchronizes the tenants that have an LDAP directory, on the node that holds the lease. What it is given outlives it.
#pragma once

#include <map>

#include "common/periodic.h"
#include "gateway/iam/directory.h"
#include "gateway/ldap/service.h"

namespace gabion::serve {

class Storage;

class LdapSync final : public Periodic {
 public:
  LdapSync(Storage& storage, gateway::ldap::Service& service);
  task<void> stop() override;

 private:
  struct Pass {
    TimePoint time;
    bool succeeded = false;
    TimePoint next_poll;  // for people who have left
  };
  task<Result<void>> step(Context ctx) override;
  void elsewhere() override;
  Pass& last_pass_of(const gateway::iam::TenantPtr& tenant);
  task<Result<void>> synchronize_if_due(gateway::iam::TenantPtr tenant);

  const gateway::iam::Directory& directory_;
  Clock& clock_;
  gateway::ldap::Service& service_;
  std::map<std::string, Pass> last_pass_;  // by the tenant's id
};

}  // namespace gabion::serve
