// Tenancy is a node's view of tenants: their accounts, their limits and their usage. Called from one thread; what it gives out is
// thread-safe. Everything that it is given must outlive it.
#pragma once

#include <functional>
#include <memory>

#include "gateway/iam/accounts.h"
#include "gateway/iam/passwords.h"
#include "gateway/limits/limiter.h"
#include "gateway/usage/bookkeeper.h"
#include "server/config/config.h"
#include "server/config/threads.h"
#include "server/keys/secrets.h"

namespace gabion::serve {

class Tenancy {
 public:
  struct Needs {
    const Config& config;
    const Secrets& secrets;
    metadata::Metadata& metadata;
    Clock& clock;
    Rng& rng;
    Executor executor;  // follows the accounts, so it must never wait for a drive
    std::size_t io_threads = 0;
    std::function<void(const metadata::Record&)> other_record;  // gets the records of group 0 that are not accounts
  };
  explicit Tenancy(Needs needs);

  // The usage ledger is stored through the data path, which is opened later than the accounts.
  void open_ledger(gateway::data::DataStore& data, const ClusterId& cluster, NodeId self, std::function<bool()> leads);
  // Divides the limits among the gateways of the cluster, including those that are down for a while.
  void share_limits(const metadata::ClusterState& state);

  gateway::iam::Directory& directory() { return *directory_; }
  gateway::iam::Passwords& passwords() { return *passwords_; }
  gateway::iam::Accounts& accounts() { return *accounts_; }
  gateway::limits::Limiter& limiter() { return *limiter_; }
  gateway::usage::Meter& meter() { return meter_; }
  gateway::usage::Bookkeeper& bookkeeper() { return *bookkeeper_; }

 private:
  const Needs needs_;
  std::unique_ptr<gateway::limits::Limiter> limiter_;
  std::unique_ptr<gateway::iam::Directory> directory_;
  IoThread passwords_thread_{"passwords", kMovingNiceness};  // hashing a password occupies a processor for long
  std::unique_ptr<gateway::iam::Passwords> passwords_;
  std::unique_ptr<gateway::iam::Accounts> accounts_;
  gateway::usage::Meter meter_;
  std::unique_ptr<gateway::usage::Bookkeeper> bookkeeper_;
};

}  // namespace gabion::serve
