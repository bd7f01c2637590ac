// The documents of the admin API about alarms. Values.
#pragma once

#include <cstdint>

#include "server/admin/described.h"

namespace gabion::serve::doc {

// `server` is smtp://HOST[:PORT] for STARTTLS, or smtps://HOST[:PORT]. `to` get the alarms.
struct MailRequest {
  std::string server, from;
  std::vector<std::string> to;
  std::optional<std::string> user, password, ca;
  std::optional<bool> no_tls;
};
BOOST_DESCRIBE_STRUCT(MailRequest, (), (server, from, to, user, password, ca, no_tls))

// `format` is json, slack, ntfy, dingtalk, wecom or feishu. By default it follows from the URL.
struct WebhookRequest {
  std::string target;
  std::optional<std::string> format, secret;
};
BOOST_DESCRIBE_STRUCT(WebhookRequest, (), (target, format, secret))

struct HeartbeatRequest {
  std::string target;
};
BOOST_DESCRIBE_STRUCT(HeartbeatRequest, (), (target))

struct AlarmDelay {
  std::uint64_t seconds = 0;
};
BOOST_DESCRIBE_STRUCT(AlarmDelay, (), (seconds))

struct AlarmMail {
  std::string server, from;
  std::vector<std::string> to;
  std::optional<std::string> user;
  bool no_tls = false, private_ca = false;
};
BOOST_DESCRIBE_STRUCT(AlarmMail, (), (server, from, to, user, no_tls, private_ca))

// Of the URLs of the webhook and the heartbeat, only the server is shown.
struct AlarmChannels {
  std::optional<AlarmMail> mail;
  std::optional<std::string> webhook, webhook_format, heartbeat;
  std::uint64_t delay_seconds = 0;
  std::vector<std::string> notes;
};
BOOST_DESCRIBE_STRUCT(AlarmChannels, (), (mail, webhook, webhook_format, heartbeat, delay_seconds, notes))

inline constexpr Operation<AlarmChannels> kGetAlarms{"GET", "alarms", "GetAlarms", "Where alarms are sent."};
inline constexpr Operation<AlarmChannels, MailRequest> kSetMail{"POST", "alarms/mail", "SetMail",
                                                                "Test and store the mail server."};
inline constexpr Operation<AlarmChannels, WebhookRequest> kSetWebhook{"POST", "alarms/webhook", "SetWebhook",
                                                                      "Test and store the webhook."};
inline constexpr Operation<AlarmChannels, HeartbeatRequest> kSetHeartbeat{"POST", "alarms/heartbeat", "SetHeartbeat",
                                                                          "Test and store the heartbeat's URL."};
inline constexpr Operation<AlarmChannels, AlarmDelay> kSetAlarmDelay{"POST", "alarms/delay", "SetAlarmDelay",
                                                                     "Set how long a problem must last."};
inline constexpr Operation<AlarmChannels> kTestAlarms{"POST", "alarms/test", "TestAlarms", "Send a test to every destination."};
inline constexpr Operation<AlarmChannels> kRemoveAlarmChannel{"POST", "alarms/{channel}/remove", "RemoveAlarmChannel",
                                                              "Stop using email, the webhook or the heartbeat."};

}  // namespace gabion::serve::doc
