// Announcer turns observations of health into messages, and keeps each until the queue is done with it. For one task at a time;
// what it is given outlives it.
#pragma once

#include <string>
#include <vector>

#include "server/notices/alarm_book.h"
#include "server/notices/courier.h"
#include "server/notices/send_queue.h"

namespace gabion::serve {

// The recipients of alarms, and an empty text for the webhook.
std::vector<std::string> destinations_of(const AlarmSettings& settings);

class Announcer {
 public:
  Announcer(Courier& courier, SendQueue& queue, SendQueue::Source source, Clock& clock, AlarmState state = {})
      : courier_(courier), queue_(queue), source_(source), clock_(clock), state_(std::move(state)) {}
  ~Announcer() { queue_.update(source_, {}); }

  const AlarmState& state() const { return state_; }
  // Adds a message if there is news.
  void observe(const AlarmSettings& settings, const Observation& seen);
  // Hands the messages to the queue, and forgets those that it is done with.
  void submit();

 private:
  void enqueue(const std::string& to, AlarmMessage message);

  Courier& courier_;
  SendQueue& queue_;
  const SendQueue::Source source_;
  Clock& clock_;
  AlarmState state_;
  AlarmBook book_;
};

}  // namespace gabion::serve
