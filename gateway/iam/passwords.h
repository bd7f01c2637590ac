// Passwords turns passwords into verifiers, from which nobody gets them back, and checks them. That is made to be slow and to
// need memory (scrypt), so it is done on a thread of its own, and whoever would have to wait long is refused. Whoever guesses
// has to wait as well: for five minutes after five wrong ones, at this node. No tenant has more than half of the places in
// the line. Thread-safe.
#pragma once

#include <functional>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>

#include "common/clock.h"
#include "common/result.h"
#include "common/rng.h"
#include "common/task.h"
#include "gateway/iam/accounts.pb.h"

namespace gabion::gateway::iam {

inline constexpr std::size_t kPasswordMax = 128;

// Whether a new password of this user is what the tenant wants; invalid says what is missing.
Result<void> check_password(const Tenant& tenant, std::string_view user, std::string_view password);
// What AWS wants where a tenant says nothing.
PasswordPolicy default_password_policy();

class Passwords {
 public:
  // `worker` runs one thing at a time and may block. `cost` is the logarithm of the work: tests want less of it.
  Passwords(Executor worker, Clock& clock, Rng& rng, unsigned cost = 15)
      : worker_(std::move(worker)), clock_(clock), rng_(rng), cost_(cost) {}

  task<Result<std::string>> make_verifier(std::string tenant, std::string password);
  // Wrong ones are counted for each user and verifier, also for one who does not exist: then `verifier` is empty, and it takes as
  // long. exhausted: there were too many, or too much is to be done.
  task<Result<bool>> check(std::string tenant, std::string user, std::string password, std::string verifier);
  // Runs another memory-hard function in the same queue, so that only one holds its memory at a time. exhausted as above.
  task<Result<std::string>> run(std::string tenant, std::function<std::string()> work);

 private:
  struct Failures {
    std::uint32_t count = 0;
    TimePoint last;
  };
  task<Result<std::string>> derive(std::string tenant, std::string password, std::string how);
  bool must_wait(const std::string& whose);
  void note(const std::string& whose, bool good);

  const Executor worker_;
  Clock& clock_;
  Rng& rng_;
  const unsigned cost_;
  std::mutex mutex_;
  std::multiset<std::string> waiting_;                  // the tenants of what the worker has to do; guarded by mutex_
  std::unordered_map<std::string, Failures> failures_;  // guarded by mutex_
};

}  // namespace gabion::gateway::iam
