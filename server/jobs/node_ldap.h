// NodeLdap is a node's part in LDAP directories: the service that sign-ins use, and the periodic synchronization while this node
// holds its lease. Everything that it is given must outlive it.
#pragma once

#include <map>
#include <string>

#include "common/stop_flag.h"
#include "gateway/ldap/service.h"
#include "gateway/upkeep/claims.h"

namespace gabion::serve {

class Storage;

class NodeLdap {
 public:
  NodeLdap(Storage& storage, Clock& clock, Rng& rng);

  gateway::ldap::Service& service() { return service_; }
  // Both on the same executor, which has one thread.
  void start(const Executor& executor);
  task<void> stop();

 private:
  struct Pass {
    TimePoint time;
    bool succeeded = false;
    TimePoint next_poll;  // for people who have left
  };

  task<void> run();
  task<Result<void>> synchronize_if_due(gateway::iam::TenantPtr tenant);

  const gateway::iam::Directory& directory_;
  Clock& clock_;
  gateway::ldap::Service service_;
  gateway::upkeep::Claims claims_;
  gateway::upkeep::Post lease_;
  std::map<std::string, Pass> last_pass_;  // by the tenant's id
  StopFlag stopping_;
  Gate gate_;
};

}  // namespace gabion::serve
