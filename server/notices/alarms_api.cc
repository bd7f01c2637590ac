#include "server/notices/alarms_api.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "common/async.h"
#include "common/typed.h"
#include "gateway/http/address.h"
#include "gateway/iam/contact.h"
#include "server/admin/cluster_view.h"
#include "server/notices/alarm_documents.h"
#include "server/notices/alarm_setup.h"
#include "server/notices/announcer.h"
#include "server/notices/webhook.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kAlarmRecipientsMax = 10;
constexpr std::uint64_t kAlarmDelayMax = 3600;
constexpr Duration kTestMailTime = std::chrono::seconds(45);  // the caller waits for it

struct AlarmCall : AdminCall, AlarmsApi::Needs {
  // A test may have used up the request's time.
  Context renewed() const { return {.deadline = clock.now() + std::chrono::seconds(10)}; }
};

// HOST[:PORT] alone is taken too. Only port 465 has implicit TLS.
Result<std::string> parse_mail_server(std::string text) {
  text = to_lower(text.substr(0, text.find_last_not_of('/') + 1));
  if (text.find("://") == text.npos) text.insert(0, text.ends_with(":465") ? "smtps://" : "smtp://");
  const std::string authority = text.substr(text.find("://") + 3);
  const bool is_plain = authority.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:[]") == authority.npos;
  if ((text.starts_with("smtp://") || text.starts_with("smtps://")) && is_plain && !authority.empty()) return text;
  return Error(Errc::invalid, "give the mail server as smtp://HOST:587 for STARTTLS, or as smtps://HOST:465");
}

Result<AlarmSettings::Mail> read_mail_request(const doc::MailRequest& given) {
  AlarmSettings::Mail out;
  TRY(*out.mutable_url(), parse_mail_server(std::string(strip(given.server))));
  TRY(*out.mutable_from(), gateway::iam::parse_mail_address(given.from));
  if (given.to.empty() || given.to.size() > kAlarmRecipientsMax)
    return Error(Errc::invalid, "give 1 to 10 recipients of the alarms");
  for (const std::string& text : given.to) {
    TRY(std::string address, gateway::iam::parse_mail_address(text));
    if (std::ranges::count(out.to(), address) == 0) out.add_to(std::move(address));
  }
  *out.mutable_user() = strip(given.user.value_or(""));
  out.set_password(given.password.value_or(""));
  out.set_ca(given.ca.value_or(""));
  out.set_no_tls(given.no_tls == true && out.url().starts_with("smtp://"));
  if (out.no_tls() && !out.user().empty()) return Error(Errc::invalid, "a password is sent only over TLS");
  if (out.user().empty() != out.password().empty()) return Error(Errc::invalid, "give both a user and a password, or neither");
  return out;
}

task<Result<doc::AlarmChannels>> show_alarms(AlarmCall& call) {
  CO_TRY(const AlarmSetup::Stored stored, co_await call.setup.read(call.renewed()));
  const AlarmSettings& settings = stored.settings;
  doc::AlarmChannels out;
  if (const AlarmSettings::Mail& mail = settings.mail(); settings.has_mail()) {
    out.mail =
        doc::AlarmMail{mail.url(),    mail.from(),       {mail.to().begin(), mail.to().end()}, doc::text_if_set(mail.user()),
                       mail.no_tls(), !mail.ca().empty()};
    if (!call.has_web_url) out.notes.emplace_back("users get no email until web.url is set, because links are made from it");
  }
  out.webhook = doc::text_if_set(server_of_url(settings.webhook().url()));
  out.webhook_format = doc::text_if_set(settings.webhook().format());
  out.heartbeat = doc::text_if_set(server_of_url(settings.heartbeat_url()));
  out.delay_seconds = static_cast<std::uint64_t>(delay_of(settings) / std::chrono::seconds(1));
  if (!stored.held_because.empty()) out.notes.push_back("nothing is sent: " + stored.held_because);
  co_return out;
}

// Returns the stored settings if this cluster may send.
task<Result<AlarmSettings>> admit_sending(AlarmCall& call) {
  CO_TRY(const bool rehearses, co_await call.holds.is_rehearsal(call.ctx));
  if (rehearses) co_return Error(Errc::denied, "this cluster is a rehearsal, which sends nothing");
  CO_TRY(AlarmSetup::Stored stored, co_await call.setup.read(call.ctx));
  if (stored.held_because.empty()) co_return std::move(stored.settings);
  co_return Error(Errc::denied, stored.held_because + "; if it is the one to keep: gabion admin place take-over alarms");
}

task<Result<void>> send_tests(AlarmCall& call, AlarmSettings settings) {
  AlarmMessage message;
  message.add_items()->set_state(AlarmMessage::TEST);
  message.mutable_items(0)->set_message("alarms of this cluster arrive here");
  message.set_origin(call.courier.origin());
  message.set_time_us(call.clock.wall());
  std::vector<std::string> names, failures;
  std::vector<task<Result<void>>> sends;
  if (settings.has_mail()) {
    const std::vector<std::string> to(settings.mail().to().begin(), settings.mail().to().end());
    sends.push_back(call.courier.send_alarm(settings, to, message, kTestMailTime));
    names.push_back(fmt::format("{}", fmt::join(to, ", ")));
  }
  if (settings.has_webhook()) {
    sends.push_back(call.courier.send_alarm(settings, {}, message));
    names.emplace_back("the webhook");
  }
  if (!settings.heartbeat_url().empty()) {
    sends.push_back(call.courier.send_heartbeat(settings.heartbeat_url()));
    names.emplace_back("the heartbeat's URL");
  }
  if (sends.empty()) co_return Error(Errc::not_found, "nothing is set up: gabion admin alarm mail, or alarm webhook");
  const auto results = co_await gather(std::move(sends));
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (!results[i]) failures.push_back(fmt::format("the test did not reach {}: {}", names[i], results[i].error().message));
  }
  if (!failures.empty()) co_return Error(Errc::denied, fmt::format("{}", fmt::join(failures, "; ")));
  co_return Result<void>();
}

task<Result<doc::AlarmChannels>> store_settings(AlarmCall& call, AlarmSetup::Edit edit) {
  CO_CHECK(co_await call.setup.change(call.renewed(), std::move(edit)));
  call.on_change();
  co_return co_await show_alarms(call);
}

// `wanted` has only what is to be replaced. It is stored once its test has been delivered.
task<Result<doc::AlarmChannels>> test_and_store(AlarmCall& call, AlarmSettings wanted) {
  CO_CHECK(co_await admit_sending(call));
  if (const auto tested = co_await send_tests(call, wanted); !tested) {
    co_return tested.error().followed_by("; nothing was changed");
  }
  const AlarmSetup::Edit edit = [&wanted](AlarmSettings& settings) {
    if (wanted.has_mail()) settings.clear_mail();
    if (wanted.has_webhook()) settings.clear_webhook();
    settings.MergeFrom(wanted);
    return Result<void>();
  };
  co_return co_await store_settings(call, edit);
}

task<Result<doc::AlarmChannels>> set_mail(AlarmCall& call, doc::MailRequest given) {
  AlarmSettings wanted;
  CO_TRY(*wanted.mutable_mail(), read_mail_request(given));
  co_return co_await test_and_store(call, std::move(wanted));
}

task<Result<doc::AlarmChannels>> set_webhook(AlarmCall& call, doc::WebhookRequest given) {
  AlarmSettings wanted;
  AlarmSettings::Webhook& webhook = *wanted.mutable_webhook();
  *webhook.mutable_url() = strip(given.target);
  *webhook.mutable_secret() = strip(given.secret.value_or(""));
  const std::string format(strip(given.format.value_or("")));
  const auto address = gateway::http::Address::parse(server_of_url(webhook.url()));
  if (!address) co_return Error(Errc::invalid, "give the webhook's URL, which begins with https:// or http:// and has no user");
  webhook.set_format(format.empty() ? std::string(webhook_format_at(to_lower(address->host))) : to_lower(format));
  if (std::ranges::count(kWebhookFormats, webhook.format()) == 0) {
    co_return Error(Errc::invalid, fmt::format("the format must be one of {}", fmt::join(kWebhookFormats, ", ")));
  }
  if (!webhook.secret().empty() && (webhook.format() == "slack" || webhook.format() == "wecom")) {
    co_return Error(Errc::invalid, "this service takes no secret besides its URL");
  }
  co_return co_await test_and_store(call, std::move(wanted));
}

task<Result<doc::AlarmChannels>> set_heartbeat(AlarmCall& call, doc::HeartbeatRequest given) {
  AlarmSettings wanted;
  *wanted.mutable_heartbeat_url() = strip(given.target);
  if (!gateway::http::Address::parse(server_of_url(wanted.heartbeat_url()))) {
    co_return Error(Errc::invalid, "give the heartbeat's URL, which begins with https:// or http:// and has no user");
  }
  co_return co_await test_and_store(call, std::move(wanted));
}

task<Result<doc::AlarmChannels>> set_alarm_delay(AlarmCall& call, doc::AlarmDelay given) {
  const std::uint64_t seconds = given.seconds;
  if (seconds == 0 || seconds > kAlarmDelayMax) co_return Error(Errc::invalid, "the delay must be from 1 second to 1 hour");
  CO_CHECK(co_await admit_sending(call));
  const AlarmSetup::Edit edit = [seconds](AlarmSettings& settings) {
    settings.set_delay_seconds(seconds == kAlarmDelayDefault ? 0 : static_cast<std::uint32_t>(seconds));
    return Result<void>();
  };
  co_return co_await store_settings(call, edit);
}

task<Result<doc::AlarmChannels>> test_alarms(AlarmCall& call) {
  CO_TRY(AlarmSettings settings, co_await admit_sending(call));
  CO_CHECK(co_await send_tests(call, std::move(settings)));
  // Storing the settings makes the leader try again what has failed. A test must also work while nothing can be written.
  const AlarmSetup::Edit keep = [](AlarmSettings&) { return Result<void>(); };
  (void)co_await call.setup.change(call.renewed(), keep);
  co_return co_await show_alarms(call);
}

task<Result<doc::AlarmChannels>> remove_channel(AlarmCall& call) {
  const AlarmSetup::Edit edit = [&name = call.name](AlarmSettings& settings) -> Result<void> {
    const std::size_t before = settings.ByteSizeLong();
    if (name == "mail") settings.clear_mail();
    if (name == "webhook") settings.clear_webhook();
    if (name == "heartbeat") settings.clear_heartbeat_url();
    if (settings.ByteSizeLong() == before) return Error(Errc::not_found, fmt::format("no {} is set up", name));
    return {};
  };
  co_return co_await store_settings(call, edit);
}

constexpr std::array kAlarmSetupRoutes = {route_to<AlarmCall, show_alarms>(doc::kGetAlarms),
                                          route_to<AlarmCall, set_mail>(doc::kSetMail),
                                          route_to<AlarmCall, set_webhook>(doc::kSetWebhook),
                                          route_to<AlarmCall, set_heartbeat>(doc::kSetHeartbeat),
                                          route_to<AlarmCall, set_alarm_delay>(doc::kSetAlarmDelay),
                                          route_to<AlarmCall, test_alarms>(doc::kTestAlarms),
                                          route_to<AlarmCall, remove_channel>(doc::kRemoveAlarmChannel)};

}  // namespace

AdminRoutes AlarmsApi::routes() { return routes_with(kAlarmSetupRoutes, {.is_strict = true}, needs_); }

task<Result<void>> AlarmsApi::report(Context ctx, ClusterView& view) {
  CO_CHECK(co_await needs_.setup.read(ctx));
  view.sends_alarms = !destinations_of(needs_.setup.in_force()).empty();
  for (Problem& problem : needs_.failures()) view.reported.push_back(std::move(problem));
  co_return Result<void>();
}

task<Result<void>> AlarmsApi::reseal(Context ctx) {
  co_return co_await needs_.setup.change(ctx, [](AlarmSettings&) { return Result<void>(); });
}

}  // namespace gabion::serve
