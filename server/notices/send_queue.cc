#include "server/notices/send_queue.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "common/log.h"

namespace gabion::serve {
namespace {

constexpr std::chrono::days kDeferredLifetime(5);  // RFC 5321, section 4.5.4.1
constexpr int kRefusedLifetime = 10;               // in delays
constexpr Duration kUrgentHeadStart = std::chrono::seconds(5);

using QueuedMessage = SendQueue::Message;

// These go to addresses that an administrator has typed, and nobody has confirmed.
bool is_paced(const QueuedMessage& message) { return message.kind == Letter::INVITATION || message.kind == Letter::CONFIRMATION; }

int rank_in_lane(const QueuedMessage& message) {
  return !message.kind ? 0 : !is_paced(message) ? 1 : message.kind == Letter::CONFIRMATION ? 2 : 3;
}

bool is_earlier_alarm(const QueuedMessage& a, const QueuedMessage& b) {
  return !a.kind && !b.kind && a.to == b.to && a.posted_us < b.posted_us;
}

Problem alarm_failure(const std::string& to, const std::string& error) {
  return {Health::warn, to.empty() ? HealthCode("WEBHOOK_FAILING") : "MAIL_FAILING",
          fmt::format("alarms do not reach {}: {}", to.empty() ? "the webhook" : to, error),
          fmt::format("remove the cause, and run: gabion admin alarm test; or correct the settings: gabion admin alarm {}",
                      to.empty() ? "webhook" : "mail")};
}

Problem letter_failure(const QueuedMessage& letter, const std::string& error, bool is_refused, bool server_fails) {
  const std::string text =
      fmt::format("email to {} of the tenant {} {}: {}", letter.to, letter.tenant, is_refused ? "is not sent" : "waits", error);
  if (!is_refused) {
    const Ends ends = server_fails ? Ends::by_action : Ends::by_itself;
    return {Health::warn, "MAIL_FAILING", text, "remove the cause, or correct the settings: gabion admin alarm mail", "", ends};
  }
  if (letter.kind == Letter::INVITATION)
    return {Health::warn, "MAIL_REFUSED", text, "invite the user again: gabion admin user invite USER --email ADDRESS"};
  const char* const action = "wait until it is dropped, or correct the address: gabion admin user set USER --email ADDRESS";
  return {Health::warn, "MAIL_REFUSED", text, action, "", Ends::by_itself};
}

}  // namespace

Duration delay_of(const AlarmSettings& settings) {
  return std::chrono::seconds(settings.delay_seconds() != 0 ? settings.delay_seconds() : kAlarmDelayDefault);
}

void SendQueue::Retry::fail(std::string why, Duration delay, TimePoint now) {
  if (!backoff) backoff.emplace(delay / 6, delay * 3);
  error = std::move(why);
  at = now + backoff->next(now);
}

SendQueue::Lane SendQueue::lane_of(const Message& message) {
  return message.to.empty() ? Lane::webhook : !message.kind || message.kind == Letter::RESET ? Lane::urgent : Lane::ordinary;
}

void SendQueue::configure(AlarmSettings settings) {
  const std::lock_guard lock(mutex_);
  const auto differ = [](const auto& a, const auto& b) { return a.SerializeAsString() != b.SerializeAsString(); };
  const bool is_test = !differ(settings, settings_);
  const bool retries_mail = is_test || differ(settings.mail(), settings_.mail());
  const bool retries_webhook = is_test || differ(settings.webhook(), settings_.webhook());
  settings_ = std::move(settings);
  if (retries_mail) mail_ = Retry();
  if (retries_webhook) webhook_ = Retry();
  for (auto& [id, entry] : entries_) {
    if (entry.message.to.empty() ? retries_webhook : retries_mail) entry.retry = Retry();
  }
}

std::set<std::string> SendQueue::update(Source source, std::vector<Message> messages) {
  std::set<std::string> done;
  {
    const std::lock_guard lock(mutex_);
    std::map<std::string, Entry> listed;
    for (Message& message : messages) {
      const std::size_t done_before = done.size();
      for (const std::string& key : message.keys) {
        if (finished_.contains(key)) done.insert(key);
      }
      if (done.size() != done_before) continue;
      auto known = entries_.extract(message.keys.front());
      Entry entry = known ? std::move(known.mapped()) : Entry{source, {}, {}, ++turns_};
      Retry& channel = message.to.empty() ? webhook_ : mail_;
      if (!known && lane_of(message) != Lane::ordinary) channel.at = TimePoint::min();
      const bool is_stale = clock_.believed() > message.posted_us + kDeferredLifetime / std::chrono::microseconds(1);
      if (clock_.now() >= entry.ends || (message.kind && is_stale && !(entry.retry.error.empty() && channel.error.empty()))) {
        LOG(warn, "notices", "a message is given up", field("to", message.to), field("error", entry.retry.error));
        done.insert(message.keys.begin(), message.keys.end());
        continue;
      }
      entry.message = std::move(message);
      listed.emplace(std::string(entry.message.keys.front()), std::move(entry));
    }
    std::erase_if(entries_, [source](const auto& each) { return each.second.source == source; });
    entries_.merge(listed);
    std::erase_if(finished_, [source](const auto& each) { return each.second == source; });
    for (const std::string& key : done) finished_.emplace(key, source);
    std::erase_if(paced_until_, [now = clock_.now()](const auto& each) { return each.second <= now; });
  }
  start_attempts();
  return done;
}

const SendQueue::Entry* SendQueue::next_of(Lane lane) const {
  const TimePoint now = clock_.now();
  const bool is_hook = lane == Lane::webhook;
  if (!(is_hook ? settings_.has_webhook() : settings_.has_mail()) || now < (is_hook ? webhook_ : mail_).at) return nullptr;
  const auto paced_until = [&](const Entry& entry) {
    const bool counts = is_paced(entry.message) && entry.retry.error.empty();
    const auto found = counts ? paced_until_.find(entry.message.tenant) : paced_until_.end();
    return found == paced_until_.end() ? now : found->second;
  };
  // First attempts precede repeated ones, so that many deferred messages do not hold up a new one.
  const auto order = [&](const Entry& entry) {
    return std::tuple(!entry.retry.error.empty(), rank_in_lane(entry.message), paced_until(entry), entry.message.posted_us);
  };
  const Entry* next = nullptr;
  for (const auto& [id, entry] : entries_) {
    if (lane_of(entry.message) != lane || !entry.message.is_ready || now < entry.retry.at) continue;
    if (paced_until(entry) - now > (kInvitationBurst - 1) * kInvitationInterval) continue;
    if (next == nullptr || order(entry) < order(*next)) next = &entry;
  }
  if (next == nullptr || next->message.kind) return next;
  // Alarms arrive in order where they can: each is preceded by one attempt of those before it.
  const std::uint64_t turn = next->turn;
  for (const auto& [id, entry] : entries_) {
    if (is_earlier_alarm(entry.message, next->message) && entry.turn < turn && entry.retry.at != TimePoint::max()) next = &entry;
  }
  return next;
}

void SendQueue::start_attempts() {
  for (const Lane lane : {Lane::webhook, Lane::urgent, Lane::ordinary}) {
    std::unique_lock lock(mutex_);
    const auto urgent = busy_since_.find(Lane::urgent);
    const bool yields = lane == Lane::ordinary && urgent != busy_since_.end() && clock_.now() < urgent->second + kUrgentHeadStart;
    const Entry* const next = busy_since_.contains(lane) || yields ? nullptr : next_of(lane);
    if (next == nullptr) continue;
    busy_since_[lane] = clock_.now();
    task<void> work = attempt(next->message, settings_);
    lock.unlock();
    spawn(executor_, attempts_, "message", std::move(work));
  }
}

task<void> SendQueue::attempt(Message message, AlarmSettings settings) {
  co_await let_others_run();  // a run of messages that need no sending must not deepen the stack
  const Result<void> sent = co_await message.send(std::move(settings));
  if (!sent) LOG(warn, "notices", "cannot deliver a message", field("to", message.to), field("error", sent.error().message));
  note_outcome(message, sent);
  start_attempts();
}

void SendQueue::note_outcome(const Message& message, const Result<void>& sent) {
  const std::lock_guard lock(mutex_);
  const TimePoint now = clock_.now();
  const Duration delay = delay_of(settings_);
  busy_since_.erase(lane_of(message));
  const auto found = entries_.find(message.keys.front());
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  Retry& channel = message.to.empty() ? webhook_ : mail_;
  const bool is_refused = !sent && sent.error().code == Errc::denied;
  if (!sent && !is_refused && sent.error().code != Errc::exhausted) return channel.fail(sent.error().message, delay, now);
  channel = Retry();
  if (is_paced(message) && entry.retry.error.empty()) {
    TimePoint& until = paced_until_.try_emplace(message.tenant, now).first->second;
    until = std::max(until, now) + kInvitationInterval;
  }
  if (!sent && (!is_refused || ++entry.refusals == 1)) {
    entry.turn = ++turns_;
    entry.retry.fail(sent.error().message, delay, now);
    if (is_refused) entry.retry.at = TimePoint::max();
    if (is_refused && message.kind) entry.ends = now + delay * kRefusedLifetime;
    return;
  }
  for (const std::string& key : message.keys) finished_.emplace(key, entry.source);
  entries_.erase(found);
  if (!sent || message.kind) return;
  // The destination works, and this alarm has listed whatever is still open.
  for (auto& [id, other] : entries_) {
    if (is_earlier_alarm(other.message, message))
      other.ends = std::min(other.ends, other.refusals != 0 ? now : now + delay * kRefusedLifetime);
  }
}

std::vector<Problem> SendQueue::failures() const {
  const std::lock_guard lock(mutex_);
  std::map<std::string, Problem> found;  // one for each destination of alarms, and for each code of letters
  for (const auto& [id, entry] : entries_) {
    const Message& message = entry.message;
    const Retry& channel = message.to.empty() ? webhook_ : mail_;
    const bool is_refused = entry.retry.at == TimePoint::max(), server_fails = !is_refused && !channel.error.empty();
    const std::string& error = server_fails ? channel.error : entry.retry.error;
    // An address is often changed because it no longer works.
    if (error.empty() || (message.kind == Letter::ADDRESS_CHANGED && !server_fails)) continue;
    Problem problem = message.kind ? letter_failure(message, error, is_refused, server_fails) : alarm_failure(message.to, error);
    const auto [known, is_new] = found.try_emplace(message.kind ? std::string(problem.code.name()) : message.to, problem);
    if (!needs_person(known->second) && needs_person(problem)) known->second = std::move(problem);
  }
  std::vector<Problem> out;
  out.reserve(found.size());
  for (auto& [key, problem] : found) out.push_back(std::move(problem));
  return out;
}

}  // namespace gabion::serve
