// `gabion admin alarm`: the mail server, the webhook and the heartbeat.
#include <fmt/format.h>

#include <memory>

#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "server/notices/alarm_documents.h"
#include "tools/admin/command_line.h"
#include "tools/admin/secret_input.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

struct AlarmWords {
  std::string url, from, user, password_file = "-", ca_file, format, secret_file, channel;
  std::vector<std::string> to;
  bool no_tls = false;
  std::uint64_t seconds = 0;
};

constexpr std::string_view kTestSent = "a test was sent\n";

std::string channels_text(const Session&, const doc::AlarmChannels& channels) {
  std::string by_mail, webhook;
  if (const auto& mail = channels.mail) {
    by_mail =
        fmt::format("{}{} from {} to {}", mail->server, mail->no_tls ? " without TLS" : "", mail->from, joined(mail->to, ", "));
  }
  if (channels.webhook) webhook = *channels.webhook + " as " + channels.webhook_format.value_or("");
  return fmt::format("mail       {}\nwebhook    {}\nheartbeat  {}\ndelay      {}s\n", or_dash(by_mail), or_dash(webhook),
                     channels.heartbeat.value_or("-"), channels.delay_seconds);
}

int show_channels(Session& session, const Reply<doc::AlarmChannels>& reply, std::string_view note = "") {
  if (reply.exit == Exit::ok) session.note(note);
  session.warn_of(reply.value.notes);
  return show(session, reply, channels_text);
}

// Leaves `secret` absent if `file` is empty.
Result<void> read_alarm_secret(Session& session, const std::string& file, const char* prompt,
                               std::optional<std::string>& secret) {
  if (file.empty()) return {};
  if (!session.client.is_private()) return Error(Errc::invalid, "a secret needs an https endpoint, or one on this machine");
  TRY(secret, read_secret_input(session, file, prompt));
  return {};
}

int alarm_mail(Session& session, const AlarmWords& given) {
  doc::MailRequest mail{given.url, given.from, given.to, given.user, {}, {}, given.no_tls};
  if (!given.ca_file.empty()) {
    const auto ca = read_text_file(given.ca_file, 32 * KiB);
    if (!ca) return session.fail(Exit::usage, ca.error().message);
    mail.ca = *ca;
  }
  const auto read = read_alarm_secret(session, given.user.empty() ? "" : given.password_file, "The SMTP password", mail.password);
  if (!read) return session.fail(Exit::usage, read.error().message);
  return show_channels(session, call(session, doc::kSetMail, {}, mail), kTestSent);
}

int alarm_webhook(Session& session, const AlarmWords& given) {
  doc::WebhookRequest webhook{given.url, given.format, {}};
  const auto read = read_alarm_secret(session, given.secret_file, "The webhook secret", webhook.secret);
  if (!read) return session.fail(Exit::usage, read.error().message);
  return show_channels(session, call(session, doc::kSetWebhook, {}, webhook), kTestSent);
}

int alarm_heartbeat(Session& session, const AlarmWords& given) {
  return show_channels(session, call(session, doc::kSetHeartbeat, {}, {given.url}), kTestSent);
}

int alarm_delay(Session& session, const AlarmWords& given) {
  return show_channels(session, call(session, doc::kSetAlarmDelay, {}, {given.seconds}));
}

int alarm_remove(Session& session, const AlarmWords& given) {
  return show_channels(session, call(session, doc::kRemoveAlarmChannel, {given.channel}));
}

}  // namespace

void add_alarm_commands(CLI::App& app, const AddVerb& verb) {
  const auto given = std::make_shared<AlarmWords>();
  CLI::App* const noun = app.add_subcommand("alarm", "Report problems by email or webhook")->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, int (*run)(Session&, const AlarmWords&)) {
    return verb(noun, name, help, [given, run](Session& session) { return run(session, *given); });
  };
  CLI::App* const mail = add("mail", "Test and store the mail server for alarms and for notices to users", alarm_mail);
  mail->add_option("URL", given->url, "smtp://HOST:587 for STARTTLS, or smtps://HOST:465")->required();
  mail->add_option("--from", given->from, "the sender's address")->required();
  mail->add_option("--to", given->to, "address that gets the alarms; repeatable")
      ->required()
      ->delimiter(',')
      ->allow_extra_args(false);
  CLI::Option* const user = mail->add_option("--user", given->user, "account at the mail server");
  mail->add_option("--password-file", given->password_file, "file with its password; default: standard input")->needs(user);
  mail->add_option("--mail-ca-file", given->ca_file, "PEM file with the CA of the mail server; default: the system's CAs");
  mail->add_flag("--no-tls", given->no_tls, "send in the clear, to a relay in a trusted network")->excludes(user);
  CLI::App* const webhook = add("webhook", "Test and store the webhook", alarm_webhook);
  webhook->add_option("URL", given->url, "as the service shows it")->required();
  webhook->add_option("--format", given->format, "default: by the URL's host, or else json")
      ->transform([](const std::string& typed) { return to_lower(strip(typed)); });
  webhook->add_option("--secret-file", given->secret_file, "file with the access token or signing secret; - is standard input");
  add("heartbeat", "Test and store a URL that is requested every minute while the cluster runs", alarm_heartbeat)
      ->add_option("URL", given->url, "of a service that raises an alarm when the requests stop")
      ->required();
  add("delay", "Set how long a problem must last before it is reported", alarm_delay)
      ->add_option("TIME", given->seconds, "at first 3m")
      ->required()
      ->transform(typed_seconds());
  verb(noun, "show", "Show where alarms are sent",
       [](Session& session) { return show_channels(session, call(session, doc::kGetAlarms)); });
  verb(noun, "test", "Send a test to every destination",
       [](Session& session) { return show_channels(session, call(session, doc::kTestAlarms), kTestSent); });
  add("rm", "Stop using one of them", alarm_remove)
      ->add_option("WHICH", given->channel)
      ->required()
      ->transform(typed_word({"mail", "webhook", "heartbeat"}));
}

}  // namespace gabion::admin
