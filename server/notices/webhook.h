// An alarm as a request to a webhook, in the form of each service. Pure.
#pragma once

#include <array>
#include <string_view>

#include "common/curl/transport.h"
#include "server/notices/notices.pb.h"

namespace gabion::serve {

inline constexpr std::array<std::string_view, 6> kWebhookFormats = {"json", "slack", "ntfy", "dingtalk", "wecom", "feishu"};

// That of the service at this host, or else "json".
std::string_view webhook_format_at(std::string_view host);

curl::Request webhook_request(const AlarmSettings::Webhook& webhook, const AlarmMessage& message, WallMicros now);

// DingTalk, WeCom and Feishu report most failures with status 200. No answer tells reliably whether the fault is the message's
// or the webhook's, so each failure is `exhausted`: the message is repeated, and others are tried meanwhile.
Result<void> check_webhook_response(std::string_view format, const curl::Response& response);
// Healthchecks.io, and older releases of Uptime Kuma, also answer a heartbeat that they ignore with status 200.
Result<void> check_heartbeat_response(const curl::Response& response);

}  // namespace gabion::serve
