#include "server/notices/announcer.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/async.h"
#include "common/log.h"
#include "gateway/iam/one_time.h"

namespace gabion::serve {
namespace {

HealthCode failure_code(const std::string& to) { return to.empty() ? HealthCode("WEBHOOK_FAILING") : "MAIL_FAILING"; }

}  // namespace

Duration delay_of(const AlarmSettings& settings) {
  return std::chrono::seconds(settings.delay_seconds() != 0 ? settings.delay_seconds() : kAlarmDelayDefault);
}

std::vector<std::string> destinations_of(const AlarmSettings& settings) {
  std::vector<std::string> out(settings.mail().to().begin(), settings.mail().to().end());
  if (settings.has_webhook()) out.emplace_back();
  return out;
}

void Announcer::observe(const AlarmSettings& settings, const Observation& seen) {
  // What has not been reported stays news for the first destination.
  if (destinations_of(settings).empty()) return state_.Clear();
  AlarmMessage message = book_.update(*state_.mutable_alarms(), seen, delay_of(settings), clock_.now(), clock_.wall());
  message.set_origin(courier_.origin());
  for (const std::string& to : destinations_of(settings)) enqueue(to, message);
}

void Announcer::enqueue(const std::string& to, AlarmMessage message) {
  using Item = AlarmMessage::Item;
  // It could only arrive when it is no longer true.
  gateway::iam::erase_where(*message.mutable_items(), [&to](const Item& item) { return item.code() == failure_code(to).name(); });
  if (std::ranges::all_of(message.items(), [](const Item& item) { return item.state() == AlarmMessage::OPEN; })) return;
  auto& queue = *state_.mutable_queue();
  if (std::ranges::count(queue, to, &AlarmState::Queued::to) >= kQueuedAlarmsMax) {
    queue.erase(std::ranges::find(queue, to, &AlarmState::Queued::to));
  }
  AlarmState::Queued& queued = *queue.Add();
  queued.set_to(to);
  *queued.mutable_message() = std::move(message);
}

task<void> Announcer::deliver(AlarmSettings settings) {
  if (const std::string encoded = settings.SerializeAsString(); std::exchange(tried_with_, encoded) != encoded) retries_.clear();
  const std::vector<std::string> destinations = destinations_of(settings);
  gateway::iam::erase_where(*state_.mutable_queue(),
                            [&](const AlarmState::Queued& queued) { return std::ranges::count(destinations, queued.to()) == 0; });
  std::vector<task<void>> all;
  all.reserve(destinations.size());
  for (const std::string& to : destinations) all.push_back(deliver_to(settings, to));
  co_await run_together(std::move(all));
}

task<void> Announcer::deliver_to(const AlarmSettings& settings, std::string to) {
  if (const auto retry = retries_.find(to); retry != retries_.end() && clock_.now() < retry->second.at) co_return;
  auto& queue = *state_.mutable_queue();
  const auto oldest = [&] { return std::ranges::find(queue, to, &AlarmState::Queued::to); };
  while (oldest() != queue.end()) {
    const auto sent = co_await courier_.send_alarm(settings, to, oldest()->message());
    if (!sent) {
      LOG(warn, "alarms", "cannot deliver an alarm, will retry", field("to", to), field("error", sent.error().message));
      co_return retries_.try_emplace(to, delay_of(settings)).first->second.fail(sent.error().message, clock_.now());
    }
    retries_.erase(to);
    queue.erase(oldest());
  }
}

std::vector<Problem> Announcer::failures() const {
  std::vector<Problem> out;
  out.reserve(retries_.size());
  for (const auto& [to, retry] : retries_) {
    out.push_back({Health::warn, failure_code(to),
                   fmt::format("alarms do not reach {}: {}", to.empty() ? "the webhook" : to, retry.error),
                   fmt::format("remove the cause, and they are sent again; or correct the settings: gabion admin alarm {}",
                               to.empty() ? "webhook" : "mail")});
  }
  return out;
}

}  // namespace gabion::serve
