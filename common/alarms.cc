#include "common/alarms.h"

#include <algorithm>
#include <utility>

namespace gabion::gateway::data {
namespace {

constexpr Duration kDozeMax = std::chrono::minutes(1);

}  // namespace

task<void> Alarms::close() {
  {
    const std::lock_guard lock(mutex_);
    closing_ = true;
    for (const Queue& queue : queues_) queue.wake->set();
  }
  co_await gate_.close();
}

void Alarms::at(const Executor& executor, TimePoint when, const std::shared_ptr<Event>& event) {
  Queues::iterator queue;
  {
    const std::lock_guard lock(mutex_);
    queue = std::find_if(queues_.begin(), queues_.end(), [&](const Queue& q) { return q.executor == executor; });
    const bool running = queue != queues_.end();
    if (!running) queue = queues_.insert(queues_.end(), Queue{executor, {}});
    queue->entries.push({when, event});
    queue->added = true;
    if (std::exchange(queue->dozing, false)) queue->wake->set();
    if (running) return;
  }
  if (!spawn(executor, gate_, "alarms", run(queue))) {
    const std::lock_guard lock(mutex_);
    queues_.erase(queue);
  }
}

std::optional<Duration> Alarms::take_due(Queues::iterator queue, std::vector<std::shared_ptr<Event>>& due) {
  const std::lock_guard lock(mutex_);
  const TimePoint now = clock_.now();
  auto& entries = queue->entries;
  while (!entries.empty()) {
    auto event = entries.top().event.lock();
    // Once the gate closes, nobody sleeps on: every waiter is woken and sees for itself.
    if (event && entries.top().when > now && !closing_) {
      queue->dozing = !std::exchange(queue->added, false);
      return queue->dozing ? std::min<Duration>(entries.top().when - now, kDozeMax)
                           : std::min<Duration>(entries.top().when - now, kGrain);
    }
    if (event) due.push_back(std::move(event));
    entries.pop();
  }
  queues_.erase(queue);
  return std::nullopt;
}

task<void> Alarms::run(Queues::iterator queue) {
  for (;;) {
    std::vector<std::shared_ptr<Event>> due;
    const auto sleep = take_due(queue, due);
    for (const auto& event : due) event->set();
    if (!sleep) co_return;
    co_await clock_.wait(queue->wake, *sleep);
  }
}

}  // namespace gabion::gateway::data
