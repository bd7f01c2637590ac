#include "server/storage/node_events.h"

#include <fmt/format.h>

#include "common/async.h"
#include "server/admin/health/event_health.h"
#include "server/config/authorization_file.h"

namespace gabion::serve {
namespace {

constexpr Duration kWebhookTimeout = std::chrono::seconds(10);

}  // namespace

Result<std::unique_ptr<NodeEvents>> NodeEvents::open(const Config& config, NodeId self, const OpaqueIds& version_ids,
                                                     metadata::Metadata& metadata, Clock& clock, MetricsRegistry& registry,
                                                     gateway::usage::Meter& meter) {
  std::unique_ptr<NodeEvents> out(new NodeEvents);
  TRY(auto targets, event_targets(config));
  std::vector<std::string> names;
  names.reserve(targets.size());
  for (const EventTarget& target : targets) names.push_back(target.name);
  out->health_ = std::make_unique<EventHealth>(metadata, std::move(names));
  if (targets.empty()) return out;
  curl::Options web;
  web.ca_file = config.events_ca_file;
  web.time = kWebhookTimeout;
  web.stopping = [events = out.get()] { return events->stopping_.is_set(); };
  TRY_OK(curl::check(web));
  out->client_ = std::make_unique<curl::Client>(clock, std::move(web));
  for (EventTarget& target : targets) {
    auto receiver = std::make_unique<Receiver>();
    TRY(receiver->authorization, read_authorization(target.authorization_file));
    gateway::upkeep::Notifier::NotifierOptions options;
    options.node = static_cast<std::uint32_t>(self);
    options.target = target.name;
    options.tenants = target.tenants;
    options.records_max = config.events_records_per_message;
    options.region = config.region;
    options.version_ids = version_ids;
    options.meter = &meter;
    if (target.broker) {
      if (const auto usable = gateway::brokers::check_target(*target.broker); !usable) {
        return usable.error().within(fmt::format("events.targets: {}", target.name)).as(Errc::invalid);
      }
      auto& publisher = receiver->publisher.emplace(*target.broker, clock, out->stopping_);
      options.publish = std::bind_front(&gateway::brokers::Publisher::publish, &publisher);
    } else {
      options.send = [events = out.get(), to = receiver.get()](std::string message) {
        return events->send(*to, std::move(message));
      };
    }
    receiver->notifier = std::make_unique<gateway::upkeep::Notifier>(metadata, clock, std::move(options));
    receiver->notifier->add_to(registry);
    receiver->target = std::move(target);
    out->receivers_.push_back(std::move(receiver));
  }
  out->sender_ = std::make_unique<IoThread>("events");
  return out;
}

void NodeEvents::add_to(Services& services) {
  for (const auto& receiver : receivers_) services.add(Phase::leading, sender_->executor(), *receiver->notifier);
  services.at_stop(Phase::leading, [this] { stopping_.set(); });
}

task<Result<void>> NodeEvents::send(const Receiver& webhook, std::string message) {
  curl::Request request;
  request.url = webhook.target.address.url();
  request.method = "POST";
  request.headers.push_back({"Content-Type", "application/json"});
  if (!webhook.authorization.empty()) request.headers.push_back({"Authorization", webhook.authorization});
  request.body = std::move(message);
  request.response_max = 0;  // the status says it all
  const auto response = co_await client_->fetch(std::move(request));
  if (!response) co_return response.error().as(Errc::unavailable);
  const unsigned status = response->status;
  if (status < 300) co_return Result<void>();
  const bool is_about_message = status / 100 == 4 && status != 408 && status != 429;
  const Errc code = status == 413 ? Errc::too_large : is_about_message ? Errc::invalid : Errc::unavailable;
  co_return Error(code, fmt::format("the webhook returned status {}", status));
}

}  // namespace gabion::serve
