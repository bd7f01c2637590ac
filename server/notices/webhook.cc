#include "server/notices/webhook.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "server/notices/mail.h"

namespace gabion::serve {
namespace {

// WeCom takes 2,048 bytes. ntfy turns more than 4,096 into an attachment, and the others take more.
constexpr std::size_t kWeComTextMax = 2048, kChatTextMax = 4000, kQuotedResponseMax = 200;

std::string replace_all(std::string text, char from, std::string_view to) {
  for (std::size_t at = text.find(from); at != text.npos; at = text.find(from, at + to.size())) text.replace(at, 1, to);
  return text;
}

boost::json::object plain_alarm_json(const AlarmMessage& message, const Mail& mail) {
  boost::json::array problems;
  for (const AlarmMessage::Item& item : message.items()) {
    problems.push_back(boost::json::object{{"state", to_lower(AlarmMessage::State_Name(item.state()))},
                                           {"code", item.code()},
                                           {"severity", item.is_error() ? "error" : "warning"},
                                           {"message", one_line(item.message())},
                                           {"action", one_line(item.action())}});
  }
  return {{"origin", one_line(message.origin())}, {"time", iso_date(message.time_us())},
          {"severity", severity_of(message)},     {"dataAtRisk", message.data_at_risk()},
          {"title", one_line(mail.subject)},      {"text", plain_text(mail.text, 64 * KiB)},
          {"problems", std::move(problems)}};
}

// Changes the URL where the service wants its signature there.
boost::json::object chat_json(const AlarmSettings::Webhook& webhook, std::string text, WallMicros now, std::string& url) {
  const std::string &format = webhook.format(), &secret = webhook.secret();
  if (format == "slack") {
    text = replace_all(plain_text(text, kChatTextMax), '&', "&amp;");
    return {{"text", replace_all(replace_all(text, '<', "&lt;"), '>', "&gt;")}, {"mrkdwn", false}};
  }
  // Even plain text has tags that call users, and no way to escape them.
  text = plain_text(replace_all(text, '<', "\uff1c"), format == "wecom" ? kWeComTextMax : kChatTextMax);
  if (format == "feishu") {
    boost::json::object out{{"msg_type", "text"}, {"content", boost::json::object{{"text", text}}}};
    if (secret.empty()) return out;
    const std::string seconds = std::to_string(now / 1'000'000);
    out["timestamp"] = seconds;
    out["sign"] = base64_encode(as_bytes(hmac_sha256(seconds + "\n" + secret, "")));
    return out;
  }
  if (format == "dingtalk" && !secret.empty()) {
    const std::string milliseconds = std::to_string(now / 1000);
    const std::string sign = base64_encode(as_bytes(hmac_sha256(secret, milliseconds + "\n" + secret)));
    url += fmt::format("{}timestamp={}&sign={}", url.find('?') == url.npos ? '?' : '&', milliseconds,
                       percent_encode(sign, Slash::encode));
  }
  return {{"msgtype", "text"}, {"text", boost::json::object{{"content", text}}}};
}

// Null if the body is no JSON, or lacks it.
boost::json::value member_of_response(const curl::Response& response, std::string_view pointer) {
  boost::system::error_code ignored;
  const boost::json::value body = boost::json::parse(response.body, ignored);
  const boost::json::value* const found = body.find_pointer(pointer, ignored);
  return found != nullptr ? *found : boost::json::value();
}

Result<void> check_accepted(const curl::Response& response, bool is_body_right) {
  if (response.status >= 200 && response.status < 300 && is_body_right) return {};
  const std::string body = one_line(replace_all(response.body.substr(0, 2 * kQuotedResponseMax), '\n', " "), kQuotedResponseMax);
  return Error(Errc::exhausted, fmt::format("the answer has status {}: {}", response.status, body.empty() ? "no text" : body));
}

}  // namespace

std::string_view webhook_format_at(std::string_view host) {
  if (host == "hooks.slack.com") return "slack";
  if (host.starts_with("ntfy.")) return "ntfy";
  if (host == "oapi.dingtalk.com" || host == "oapi.dingtalk.io") return "dingtalk";
  if (host == "qyapi.weixin.qq.com") return "wecom";
  return host == "open.feishu.cn" || host == "open.larksuite.com" ? "feishu" : "json";
}

curl::Request webhook_request(const AlarmSettings::Webhook& webhook, const AlarmMessage& message, WallMicros now) {
  const Mail mail = alarm_mail(message);
  const std::string& format = webhook.format();
  curl::Request out;
  out.method = "POST";
  out.url = webhook.url();
  if (!webhook.secret().empty() && (format == "json" || format == "ntfy")) {
    out.headers.push_back({"Authorization", "Bearer " + webhook.secret()});
  }
  if (format == "ntfy") {
    out.headers.push_back({"Content-Type", "text/plain; charset=utf-8"});
    out.headers.push_back({"Title", header_text(mail.subject, " ")});
    out.headers.push_back({"Priority", severity_of(message) == "error" ? "5" : severity_of(message) == "ok" ? "3" : "4"});
    out.body = plain_text(mail.text, kChatTextMax);
    return out;
  }
  const std::string text = fmt::format("[Gabion {}] {}", one_line(message.origin()), mail.text);
  out.headers.push_back({"Content-Type", "application/json; charset=utf-8"});
  out.body = boost::json::serialize(format == "json" ? plain_alarm_json(message, mail) : chat_json(webhook, text, now, out.url));
  return out;
}

Result<void> check_webhook_response(std::string_view format, const curl::Response& response) {
  const bool has_code = format == "dingtalk" || format == "wecom" || format == "feishu";
  return check_accepted(response, !has_code || member_of_response(response, format == "feishu" ? "/code" : "/errcode") == 0);
}

Result<void> check_heartbeat_response(const curl::Response& response) {
  const bool is_ignored = response.body.starts_with("OK (not found)") || response.body.starts_with("OK (rate limited)");
  return check_accepted(response, !is_ignored && member_of_response(response, "/ok") != boost::json::value(false));
}

}  // namespace gabion::serve
