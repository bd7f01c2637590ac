// Rounds lets the tenants of one thread begin their requests in turn. A small request is over without waiting, so no bound on
// what is under way holds a flood of them back: they stand in the queue of the thread itself, with everybody else behind them. So
// while several tenants are there, each has one request in that queue, and its others wait here.
// One thread. It outlives those who wait.
#pragma once

#include <deque>
#include <optional>
#include <unordered_map>

#include "common/async.h"
#include "common/clock.h"

namespace gabion::gateway::http {

class Rounds {
 public:
  using Party = std::size_t;  // stands for a tenant
  static constexpr Party kUnknown = 0;
  static constexpr Duration kShared = std::chrono::seconds(10);  // after a request of another one

  void served(Party party, TimePoint now) {
    if (std::exchange(last_, party).value_or(party) != party) shared_until_ = now + kShared;
  }
  // Otherwise nobody needs to wait.
  bool is_shared(TimePoint now) const { return now < shared_until_; }

  // Behind the party's earlier requests, and behind whatever else the thread has to do by then.
  task<void> wait(Party party) {
    Event turn;
    std::deque<Event*>& line = lines_[party];
    line.push_back(&turn);
    if (line.size() == 1) turn.set();
    co_await turn.wait();
    line.pop_front();
    if (line.empty()) lines_.erase(party);
    else line.front()->set();
  }

 private:
  std::unordered_map<Party, std::deque<Event*>> lines_;
  std::optional<Party> last_;
  TimePoint shared_until_ = TimePoint::min();
};

}  // namespace gabion::gateway::http
