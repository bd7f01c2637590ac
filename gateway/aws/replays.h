// Replays remembers the signatures of requests that changed something for as long as they would be taken, so that nobody who
// saw one can have it carried out again at this node. Bounded: when full, changes have to wait rather than be taken twice.
// Each tenant has room of its own, and so has who operates the cluster. Thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>

#include "common/clock.h"
#include "common/result.h"
#include "gateway/iam/identity.h"

namespace gabion::gateway::s3 {

class Replays {
 public:
  static constexpr std::size_t kRemembered = 10'000;

  // `valid`: how long a signature made now, by the clock of whoever is ahead the most, is taken.
  explicit Replays(Duration valid) : valid_(valid) {}

  // conflict: it was taken before. exhausted: too many were, lately.
  Result<void> take(const iam::Identity& who, const std::string& signature, TimePoint now) {
    const std::lock_guard lock(mutex_);
    while (!until_.empty() && until_.begin()->first <= now) {
      const Taken& old = until_.begin()->second;
      seen_.erase(old.signature);
      if (--filled_[old.room] == 0) filled_.erase(old.room);
      until_.erase(until_.begin());
    }
    if (seen_.contains(signature)) return repeated();
    const std::string room = who.operates ? std::string() : who.tenant;
    if (filled_[room] >= kRemembered) {
      return Error(Errc::exhausted, "too many recent requests; retry later");
    }
    ++filled_[room];
    seen_.insert(signature);
    until_.emplace(now + valid_, Taken{room, signature});
    return {};
  }

  // conflict: it was taken before. Remembers nothing.
  Result<void> check(const std::string& signature) {
    const std::lock_guard lock(mutex_);
    if (seen_.contains(signature)) return repeated();
    return {};
  }

 private:
  struct Taken {
    std::string room, signature;
  };
  static Error repeated() { return {Errc::conflict, "this request was already processed; sign a new one"}; }

  const Duration valid_;
  std::mutex mutex_;
  std::set<std::string> seen_;
  std::map<std::string, std::size_t> filled_;  // by room
  std::multimap<TimePoint, Taken> until_;
};

}  // namespace gabion::gateway::s3
