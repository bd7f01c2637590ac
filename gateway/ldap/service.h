// Service signs users in through their tenants' directories, and synchronizes them. It calls the directories on threads of its
// own, which it starts at first use. Thread-safe; the references must outlive it.
#pragma once

#include <boost/asio/thread_pool.hpp>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>

#include "gateway/iam/accounts.h"
#include "gateway/iam/throttle.h"
#include "gateway/ldap/mirror.h"

namespace gabion::gateway::ldap {

struct SyncOptions {
  bool dry_run = false;
  bool confirmed = false;  // any number of users may be disabled
};

struct SyncReport {
  std::vector<Change> changes;
  std::vector<std::string> held;  // users that stay enabled until an operator confirms
  std::string problem;            // as Tenant.ldap_problem
};

class Service {
 public:
  using Work = std::function<Result<void>(Reader&)>;

  Service(iam::Accounts& accounts, const iam::SecretBox& secrets, Clock& clock, Rng& rng)
      : accounts_(accounts), secrets_(secrets), clock_(clock), rng_(rng), throttle_(clock) {}

  // Calls `work` on another thread, with a connection to the directory in the tenant's record.
  task<Result<void>> read(iam::Tenant tenant, Work work);

  // The id of the user, who is created if necessary; nullopt for a wrong name or password. exhausted: too many wrong passwords.
  task<Result<std::optional<std::string>>> sign_in(Context ctx, iam::TenantPtr tenant, std::string name, std::string password);

  // Updates names and groups, and disables the users who are gone. If the directory fails, no user changes.
  task<Result<SyncReport>> synchronize(iam::TenantPtr tenant, SyncOptions options);

  // Makes all present and future calls to directories fail.
  void stop() { stop_.request_stop(); }

 private:
  using People = std::map<std::string, Person>;  // by id

  Result<Executor> reserve_thread(const std::string& tenant);
  // conflict if the settings of the directory are no longer those in `tenant`.
  task<Result<void>> change(Context ctx, iam::TenantPtr tenant, iam::Accounts::Edit edit);
  task<Result<SyncReport>> run_pass(iam::TenantPtr tenant, SyncOptions options);
  task<Result<std::vector<Change>>> apply(iam::TenantPtr tenant, People people);
  Context soon() const;

  iam::Accounts& accounts_;
  const iam::SecretBox& secrets_;
  Clock& clock_;
  Rng& rng_;
  iam::SignInThrottle throttle_;
  std::stop_source stop_;
  std::mutex mutex_;                    // guards the rest
  std::multiset<std::string> callers_;  // the tenant of each call in progress
  std::optional<asio::thread_pool> threads_;
};

}  // namespace gabion::gateway::ldap
