#include "server/notices/announcer.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/iam/one_time.h"

namespace gabion::serve {
namespace {

constexpr int kQueuedAlarmsMax = 20;  // for each destination; the oldest give way

}  // namespace

std::vector<std::string> destinations_of(const AlarmSettings& settings) {
  std::vector<std::string> out(settings.mail().to().begin(), settings.mail().to().end());
  if (settings.has_webhook()) out.emplace_back();
  return out;
}

void Announcer::observe(const AlarmSettings& settings, const Observation& seen) {
  const std::vector<std::string> destinations = destinations_of(settings);
  // What has not been reported stays news for the first destination.
  if (destinations.empty()) return state_.Clear();
  gateway::iam::erase_where(*state_.mutable_queue(),
                            [&](const AlarmState::Queued& queued) { return std::ranges::count(destinations, queued.to()) == 0; });
  AlarmMessage message = book_.update(*state_.mutable_alarms(), seen, delay_of(settings), clock_.now(), clock_.wall());
  message.set_origin(courier_.origin());
  for (const std::string& to : destinations) enqueue(to, message);
}

void Announcer::enqueue(const std::string& to, AlarmMessage message) {
  using Item = AlarmMessage::Item;
  // It could only arrive when it is no longer true.
  const HealthCode own = to.empty() ? HealthCode("WEBHOOK_FAILING") : "MAIL_FAILING";
  gateway::iam::erase_where(*message.mutable_items(), [own](const Item& item) { return item.code() == own.name(); });
  if (std::ranges::all_of(message.items(), [](const Item& item) { return item.state() == AlarmMessage::OPEN; })) return;
  auto& queue = *state_.mutable_queue();
  if (std::ranges::count(queue, to, &AlarmState::Queued::to) >= kQueuedAlarmsMax) {
    queue.erase(std::ranges::find(queue, to, &AlarmState::Queued::to));
  }
  AlarmState::Queued& queued = *queue.Add();
  queued.set_to(to);
  *queued.mutable_message() = std::move(message);
}

void Announcer::submit() {
  const auto key_of = [this](const AlarmState::Queued& queued) {
    return fmt::format("{} {} {}", static_cast<int>(source_), queued.message().time_us(), queued.to());
  };
  std::vector<SendQueue::Message> messages;
  for (const AlarmState::Queued& queued : state_.queue()) {
    const auto send = [courier = &courier_, queued](AlarmSettings settings) {
      std::vector<std::string> to;
      if (!queued.to().empty()) to.push_back(queued.to());
      return courier->send_alarm(std::move(settings), std::move(to), queued.message());
    };
    messages.push_back({{key_of(queued)}, queued.to(), queued.message().time_us(), send});
  }
  const std::set<std::string> done = queue_.update(source_, std::move(messages));
  gateway::iam::erase_where(*state_.mutable_queue(), [&](const auto& queued) { return done.contains(key_of(queued)); });
}

}  // namespace gabion::serve
