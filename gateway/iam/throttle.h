// SignInThrottle slows down the guessing of secret keys. After five wrong secrets for one user name from one address, this node
// refuses that pair for five minutes. Other addresses are not affected, so an attacker cannot lock a user out, and a client
// that repeats an outdated secret counts once. Thread-safe. The clock must outlive it.
#pragma once

#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

#include "common/clock.h"

namespace gabion::gateway::iam {

class SignInThrottle {
 public:
  static constexpr unsigned kFailuresMax = 5;
  static constexpr auto kPause = std::chrono::minutes(5);
  static constexpr std::size_t kEntriesMax = 16384;

  explicit SignInThrottle(Clock& clock) : clock_(clock) {}

  // `peer` is as in RequestHead.
  bool is_blocked(std::string_view peer, std::string_view user);
  void note_failure(std::string_view peer, std::string_view user, std::string_view secret);
  void note_success(std::string_view peer, std::string_view user);

 private:
  struct Failures {
    unsigned count = 0;
    TimePoint last;
    std::string last_secret_hash;
  };
  void evict();

  Clock& clock_;
  std::mutex mutex_;
  std::unordered_map<std::string, Failures> failures_;  // by a hash of address and user; guarded by mutex_
};

}  // namespace gabion::gateway::iam
