// Rounds shares one thread among tenants. A small request is over without waiting, so no bound on what is under way holds a flood
// of them back: they stand in the queue of the thread itself, with everybody else behind them. So while several tenants are
// there, each has one request in that queue, and its others wait here.
//
// That alone leaves the processor busy, and a write needs it several times over, on the threads of the log and of the state. So a
// tenant with few requests has the right of way: while one of them is under way, a tenant with many begins none. It waits so for
// half of the time at most, and never for somebody who is not known. A large body likewise waits for others' small requests.
//
// One thread. It outlives its visits, and `clock` outlives it.
#pragma once

#include <list>
#include <unordered_map>
#include <vector>

#include "common/async.h"
#include "common/clock.h"
#include "common/sharing.h"

namespace gabion::gateway::http {

class Rounds {
 public:
  using Party = std::size_t;  // stands for a tenant
  static constexpr Party kUnknown = 0;
  static constexpr std::size_t kFew = 4;    // requests at once
  static constexpr std::size_t kLarge = 4;  // pieces of its work, from which on a request is large
  static constexpr std::size_t kStrayMax = 8;
  // A request that takes longer waits for a drive or its client, and gains nothing by an idle processor.
  static constexpr Duration kRightOfWay = std::chrono::milliseconds(20);

  explicit Rounds(Clock& clock) : clock_(clock) {}

  void served(Party party, TimePoint now) { sharing_.notice(party, now); }
  // Those who are not known count as a tenant from kStrayMax requests in a second on. Fewer are probes or scanners.
  void refused_unknown(TimePoint now);
  // Otherwise nobody needs to wait.
  bool is_shared(TimePoint now) const { return sharing_.is_shared(now); }

  // A request, from its head to its answer.
  class Visit {
   public:
    Visit(Rounds& rounds, Party party);
    Visit(const Visit&) = delete;
    Visit& operator=(const Visit&) = delete;
    ~Visit();
    // Behind the party's earlier requests, and behind whatever else the thread has to do by then. Before it begins, and
    // before each further piece of its work.
    task<void> wait();

   private:
    friend class Rounds;
    bool is_one_of_many() const { return rounds_.lines_.at(party_).visits > kFew; }
    bool gives_way_to(const Visit& other) const;

    Rounds& rounds_;
    const Party party_;
    const TimePoint came_;
    std::size_t pieces_ = 0;
  };

 private:
  struct Line {
    std::size_t visits = 0;
    std::list<Event*> beginning, going_on;  // apart, as those that go on hold turns and memory
  };
  // For how long it is to wait, before it asks again; zero: it goes on.
  Duration next_pause(const Visit& visit);

  Clock& clock_;
  std::unordered_map<Party, Line> lines_;
  std::vector<const Visit*> preferred_;  // may have the right of way
  TimePoint paused_until_;
  TimePoint made_up_at_;  // when the pauses so far will have been half of the time
  Sharing sharing_;
  TimePoint strays_until_ = TimePoint::min();
  std::size_t strays_ = 0;
};

}  // namespace gabion::gateway::http
