#include "server/node_events.h"

#include <fmt/format.h>

#include "common/async.h"
#include "server/config/authorization_file.h"

namespace gabion::serve {
namespace {

constexpr Duration kAnswerTime = std::chrono::seconds(10);

}  // namespace

Result<std::unique_ptr<NodeEvents>> NodeEvents::open(const Config& config, NodeId self, const OpaqueIds& version_ids,
                                                     metadata::Metadata& metadata, Clock& clock, MetricsRegistry& registry) {
  std::unique_ptr<NodeEvents> out(new NodeEvents);
  TRY(auto targets, event_targets(config));
  if (targets.empty()) return out;
  curl::Options web;
  web.ca_file = config.events_ca_file;
  web.time = kAnswerTime;
  web.stopping = [events = out.get()] { return events->stopping_.is_set(); };
  TRY_OK(curl::check(web));
  out->client_ = std::make_unique<curl::Client>(clock, std::move(web));
  for (EventTarget& target : targets) {
    auto webhook = std::make_unique<Webhook>();
    TRY(webhook->authorization, read_authorization(target.authorization_file));
    gateway::upkeep::Notifier::NotifierOptions options;
    options.node = static_cast<std::uint32_t>(self);
    options.target = target.name;
    options.records_max = config.events_records_per_message;
    options.region = config.region;
    options.version_ids = version_ids;
    options.send = [events = out.get(), to = webhook.get()](std::string message) {
      return events->send(*to, std::move(message));
    };
    webhook->notifier = std::make_unique<gateway::upkeep::Notifier>(metadata, clock, std::move(options));
    webhook->notifier->add_to(registry);
    webhook->target = std::move(target);
    out->webhooks_.push_back(std::move(webhook));
  }
  out->sender_ = std::make_unique<IoThread>("events");
  return out;
}

void NodeEvents::start() {
  for (const auto& webhook : webhooks_) webhook->notifier->start(sender_->executor());
}

void NodeEvents::stop() {
  stopping_.set();
  for (const auto& webhook : webhooks_) block_on(sender_->executor(), webhook->notifier->stop());
}

task<Result<void>> NodeEvents::send(const Webhook& webhook, std::string message) {
  curl::Request request;
  request.url = webhook.target.address.url();
  request.method = "POST";
  request.headers.push_back({"Content-Type", "application/json"});
  if (!webhook.authorization.empty()) request.headers.push_back({"Authorization", webhook.authorization});
  request.body = std::move(message);
  request.response_max = 0;  // the status says it all
  const auto response = co_await client_->fetch(std::move(request));
  if (!response) co_return Error(Errc::unavailable, response.error().message);
  const unsigned status = response->status;
  if (status < 300) co_return Result<void>();
  const bool is_about_message = status / 100 == 4 && status != 408 && status != 429;
  const Errc code = status == 413 ? Errc::too_large : is_about_message ? Errc::invalid : Errc::unavailable;
  co_return Error(code, fmt::format("the webhook returned status {}", status));
}

}  // namespace gabion::serve
