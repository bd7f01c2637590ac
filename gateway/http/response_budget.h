// ResponseBudget bounds the memory of all responses that a node is building or sending, and counts it in the node's memory
// budget.
//
// Responses together get half of that budget. When uploads and downloads leave less, they still get an eighth, so that listings
// work beside slow transfers. A tenant begins to build a response only while it holds no more than it leaves free. Operators and
// unauthenticated requests, such as those for metrics, each have a reserve that tenants cannot use up. Most pages are far smaller
// than their estimate, so a tenant without room may still try one at a time, which keeps small listings working.
//
// Requests use it through ResponseHold. Thread-safe. Call close() before destruction.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "common/alarms.h"
#include "common/metrics.h"
#include "gateway/http/response_memory.h"

namespace gabion::gateway::http {

// A tenant, all operators, or all unauthenticated clients.
struct ResponseAccount::Party {
  bool has_reserve = false;
  std::size_t held = 0;
  std::size_t sending = 0;  // the part of `held` that waits for clients
  TimePoint sending_changed;
  std::list<std::shared_ptr<Event>> waiters;
  // The one request that was given an estimate beyond the party's share.
  const ResponseAccount* trial = nullptr;
  // Requests that began to wait before this get no trial: the last one was too large, or waits for its client.
  TimePoint trial_failed = TimePoint::min();
};

class ResponseBudget {
 public:
  // A tenant's requests stop waiting when its clients hold the memory, and none has read anything for this long.
  static constexpr Duration kStallTime = std::chrono::seconds(2);

  // The node's memory budget.
  struct Whole {
    std::size_t capacity = 0;
    std::function<std::size_t()> used;
    std::function<void(std::size_t)> count;  // sets the part of `used` that responses hold
  };

  ResponseBudget(Whole whole, Clock& clock, Duration timeout)
      : whole_(std::move(whole)), clock_(clock), timeout_(timeout), alarms_(clock) {}

  void register_in(MetricsRegistry& registry) const;
  task<void> close() { return alarms_.close(); }

 private:
  friend class ResponseAccount;
  friend class ResponseHold;
  using Party = ResponseAccount::Party;
  class Waiter;

  bool try_take(ResponseAccount& account, std::size_t bytes, ResponseUse use);
  task<Result<void>> take(ResponseAccount& account, std::size_t bytes, ResponseUse use);
  void give_back(ResponseAccount& account, std::size_t bytes);
  void begin_sending(ResponseAccount& account);

  // The caller of these holds the lock.
  Party& party_of(const ResponseAccount& account);
  std::size_t counted(std::size_t bytes) const;
  std::size_t room() const;
  bool take_if_room(Party& party, ResponseAccount& account, std::size_t bytes, ResponseUse use);
  bool take_for_trial(Party& party, ResponseAccount& account, std::size_t bytes);
  void set_bytes(Party& party, ResponseAccount& account, std::size_t bytes);

  const Whole whole_;
  Clock& clock_;
  const Duration timeout_;
  data::Alarms alarms_;
  Counter refused_;
  std::mutex mutex_;
  // Guarded by mutex_. A party stays once it has held memory.
  std::map<std::pair<ResponseAccount::Sender, std::string>, Party> parties_;
  std::set<Party*> waiting_;
  std::size_t used_ = 0;
};

}  // namespace gabion::gateway::http
