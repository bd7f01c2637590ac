#include "server/config/event_targets.h"

#include <fmt/format.h>

#include <algorithm>

namespace gabion::serve {
namespace {

constexpr std::size_t kNameMax = 64;

struct TargetSetting {
  std::string name, value;
};

Result<TargetSetting> named(std::string_view setting, const std::string& text) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  const auto end = text.find('=');
  const std::string name = text.substr(0, end);
  const bool is_name = !name.empty() && name.size() <= kNameMax && name.find_first_not_of(kLetters) == std::string::npos;
  if (end != std::string::npos && is_name) return TargetSetting{name, text.substr(end + 1)};
  return Error(Errc::invalid, fmt::format("{}: '{}' does not begin with NAME=", setting, text));
}

}  // namespace

Result<std::vector<EventTarget>> event_targets(const Config& config) {
  std::vector<EventTarget> out;
  const auto find = [&](const std::string& name) {
    return std::find_if(out.begin(), out.end(), [&](const EventTarget& target) { return target.name == name; });
  };
  for (const std::string& text : config.events_webhooks) {
    TRY(const TargetSetting webhook, named("events.webhooks", text));
    if (find(webhook.name) != out.end()) {
      return Error(Errc::invalid, fmt::format("events.webhooks: '{}' is listed twice", webhook.name));
    }
    EventTarget target;
    target.name = webhook.name;
    TRY(target.address, gateway::http::Address::parse(webhook.value));
    out.push_back(std::move(target));
  }
  for (const std::string& text : config.events_authorization_files) {
    TRY(const TargetSetting file, named("events.authorization_files", text));
    const auto target = find(file.name);
    if (target == out.end()) {
      return Error(Errc::invalid, fmt::format("events.authorization_files: there is no webhook '{}'", file.name));
    }
    target->authorization_file = file.value;
  }
  for (const std::string& text : config.events_targets) {
    const auto entry = named("events.targets", text);  // its error would quote a URL, which may have a password
    if (!entry) return Error(Errc::invalid, "events.targets: each entry must be NAME=URL");
    if (find(entry->name) != out.end()) {
      return Error(Errc::invalid, fmt::format("events.targets: another target or webhook is named '{}'", entry->name));
    }
    auto broker = gateway::brokers::parse_target(entry->value);
    if (!broker) return broker.error().within(fmt::format("events.targets: {}", entry->name)).as(Errc::invalid);
    broker->ca_file = config.events_ca_file;
    out.push_back({entry->name, {}, {}, *std::move(broker)});
  }
  for (const std::string& text : config.events_tenants) {
    TRY(const TargetSetting tenant, named("events.tenants", text));
    const auto target = find(tenant.name);
    if (target == out.end()) return Error(Errc::invalid, fmt::format("events.tenants: there is no target '{}'", tenant.name));
    target->tenants.push_back(tenant.value);
  }
  return out;
}

}  // namespace gabion::serve
