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
  // May be called again, for another server.
  using Work = std::function<Result<void>(Reader&)>;

  // For all servers together.
  static constexpr std::chrono::seconds kSuggestTime{3}, kSignInTime{12}, kCheckTime{40}, kSyncTime{900};

  Service(iam::Accounts& accounts, const iam::SecretBox& secrets, Clock& clock, Rng& rng)
      : accounts_(accounts), secrets_(secrets), clock_(clock), rng_(rng), throttle_(clock) {}

  // Calls `work` on another thread, with a connection to the first server of the tenant's directory at which it succeeds.
  // `data` must outlive the task, here and below.
  task<Result<void>> read(const iam::TenantData& data, Duration time, Work work);
  // The same for a search at each keystroke, which is short and leaves threads to sign-ins.
  task<Result<void>> suggest(const iam::TenantData& data, Work work);
  // If the directory has several servers, the errors of those that do not work.
  task<std::vector<std::string>> check_servers(const iam::TenantData& data);

  // The person who signs in with this name, with the groups unless the person is disabled.
  task<Result<std::optional<Person>>> find(iam::TenantPtr tenant, std::string name);
  // Creates or updates the person's user, and returns its id.
  task<Result<std::string>> admit(Context ctx, iam::TenantPtr tenant, Person person);

  // The id of the user, who is created if necessary; nullopt for a wrong name or password. exhausted: too many wrong passwords.
  task<Result<std::optional<std::string>>> sign_in(Context ctx, iam::TenantPtr tenant, std::string name, std::string password);

  // Updates names and groups, and disables the users who are gone. A listing that fails halfway disables only the users
  // whose entries were seen to say so.
  task<Result<SyncReport>> synchronize(iam::TenantPtr tenant, SyncOptions options);
  // Whether somebody has left or returned. It takes one search, where a synchronization takes some for each user.
  task<Result<bool>> is_access_outdated(iam::TenantPtr tenant);

  // Makes all present and future calls to directories fail.
  void stop() { stop_.request_stop(); }

 private:
  using People = std::map<std::string, Person>;  // by id

  struct Hints {
    std::size_t server = 0;  // the one to try first
    Spellings spellings;
  };

  task<Result<void>> read_from(const iam::TenantData& data, std::string url, Spellings& spellings, Duration time, Work work);
  Result<Executor> reserve_thread(const std::string& tenant);
  // conflict if the settings of the directory are no longer those in `tenant`.
  task<Result<void>> change(Context ctx, iam::TenantPtr tenant, iam::Accounts::Edit edit);
  task<Result<void>> list_people(iam::TenantPtr tenant, SyncOptions options, People& people, std::vector<std::string>& problems);
  task<Result<SyncReport>> run_pass(iam::TenantPtr tenant, SyncOptions options);
  task<Result<std::vector<Change>>> apply(iam::TenantPtr tenant, People people, bool dry_run = false);
  Context soon() const;

  iam::Accounts& accounts_;
  const iam::SecretBox& secrets_;
  Clock& clock_;
  Rng& rng_;
  iam::SignInThrottle throttle_;
  std::stop_source stop_;
  std::mutex mutex_;                    // guards the rest
  std::multiset<std::string> callers_;  // the tenant of each call in progress
  std::map<std::string, Hints> hints_;  // by the tenant's id
  std::optional<asio::thread_pool> threads_;
};

}  // namespace gabion::gateway::ldap
