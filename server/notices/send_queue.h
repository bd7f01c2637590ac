// SendQueue is a node's one queue of outgoing messages. It decides their order, when a failed one is repeated or given up, and
// what health says. Each source stores its own messages, because alarms must also go out while nothing can be written.
//
// * Alarms and password resets go first, and have a connection of their own. Other mail shares a second one.
// * A failure of the server pauses its channel, mail or the webhook. A failure of one message delays no other.
// * A refused message is not repeated until the settings are stored again.
// * Invitations are paced for each tenant, and tenants take turns.
//
// Thread-safe. Call stop() before destruction, and before anything goes that a message's `send` uses.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/async.h"
#include "common/backoff.h"
#include "server/admin/problem.h"
#include "server/notices/notices.pb.h"

namespace gabion::serve {

inline constexpr std::uint32_t kAlarmDelayDefault = 180;  // seconds
// How long a problem must last. The other times of alarms and notices are multiples of it.
Duration delay_of(const AlarmSettings& settings);

// A tenant's invitations are sent at once up to the burst, and then one per interval.
inline constexpr int kInvitationBurst = 300;
inline constexpr Duration kInvitationInterval = std::chrono::seconds(10);

class SendQueue {
 public:
  enum class Source { outage, health, letters };
  struct Message {
    std::vector<std::string> keys;  // of what the source has stored for it. The first identifies the message
    std::string to;                 // empty: the webhook
    WallMicros posted_us = 0;
    // Its errors are those of Courier.
    std::function<task<Result<void>>(AlarmSettings)> send;
    std::optional<Letter::Kind> kind = {};  // absent: an alarm
    std::string tenant = {};
    bool is_ready = true;
  };

  SendQueue(Executor executor, Clock& clock) : executor_(std::move(executor)), clock_(clock) {}

  // What has failed on a channel whose settings change is tried again at the next update(). A test stores the same settings,
  // which does that for both channels.
  void configure(AlarmSettings settings);
  // Replaces the source's messages. Returns the keys that were delivered or given up, until the source no longer lists them.
  std::set<std::string> update(Source source, std::vector<Message> messages);
  // MAIL_FAILING, MAIL_REFUSED and WEBHOOK_FAILING.
  std::vector<Problem> failures() const;
  // Waits for the attempts in progress, and begins no more.
  task<void> stop() { return attempts_.close(); }

 private:
  struct Retry {
    void fail(std::string why, Duration delay, TimePoint now);
    std::string error;  // empty: it has not failed
    TimePoint at = TimePoint::min();
    std::optional<Backoff> backoff;
  };
  struct Entry {
    Source source = Source::letters;
    Message message;
    Retry retry;
    std::uint64_t turn = 0;  // of its arrival or its last attempt
    int refusals = 0;
    TimePoint ends = TimePoint::max();
  };
  enum class Lane { webhook, urgent, ordinary };

  static Lane lane_of(const Message& message);
  const Entry* next_of(Lane lane) const;
  void note_outcome(const Message& message, const Result<void>& sent);
  void start_attempts();
  task<void> attempt(Message message, AlarmSettings settings);

  const Executor executor_;
  Clock& clock_;
  Gate attempts_;
  mutable std::mutex mutex_;  // guards the rest
  AlarmSettings settings_;
  std::map<std::string, Entry> entries_;          // by first key
  std::map<std::string, Source> finished_;        // by key
  std::map<Lane, TimePoint> busy_since_;          // of the attempts in progress
  std::map<std::string, TimePoint> paced_until_;  // by tenant: each invitation adds an interval
  Retry mail_, webhook_;
  std::uint64_t turns_ = 0;
};

}  // namespace gabion::serve
