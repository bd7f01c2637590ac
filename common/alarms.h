// Alarms wakes tasks that wait for something at a time at the latest, with one sleeping task for all of an executor: a
// read or a write that may need a time limit costs one heap entry, not a timer of its own. What waits on one thread never
// depends on another, which may be busy or have a low priority. Thread-safe. Coarse: an alarm may come kGrain late. Call
// close() before destruction.
#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <queue>
#include <vector>

#include "common/async.h"
#include "common/clock.h"

namespace gabion::gateway::data {

class Alarms {
 public:
  static constexpr Duration kGrain = std::chrono::milliseconds(20);

  explicit Alarms(Clock& clock) : clock_(clock) {}
  // Sets the event at `when`, if it still exists then. The executor is the waiter's. The waiter looks at the clock: it may be
  // woken early too.
  void at(const Executor& executor, TimePoint when, const std::shared_ptr<Event>& event);
  task<void> close();

 private:
  struct Entry {
    TimePoint when;
    std::weak_ptr<Event> event;
    bool operator<(const Entry& other) const { return when > other.when; }
  };
  struct Queue {
    Executor executor;
    std::priority_queue<Entry> entries;
    // While alarms are being added the task looks every kGrain, so that adding costs no wake-up. Otherwise it dozes.
    bool added = false;
    bool dozing = false;
    std::shared_ptr<Event> wake = std::make_shared<Event>();
  };
  using Queues = std::list<Queue>;
  task<void> run(Queues::iterator queue);
  // Takes out what is due. Gives the time to sleep, or nothing when no alarm is left: the queue is gone, its task is to end.
  std::optional<Duration> take_due(Queues::iterator queue, std::vector<std::shared_ptr<Event>>& due);

  Clock& clock_;
  Gate gate_;
  std::mutex mutex_;
  bool closing_ = false;  // guarded by mutex_
  Queues queues_;  // guarded by mutex_; of executors that have alarms, each with its task
};

}  // namespace gabion::gateway::data
