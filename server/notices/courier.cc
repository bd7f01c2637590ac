#include "server/notices/courier.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <boost/asio/thread_pool.hpp>

#include "common/async.h"
#include "common/curl/client.h"
#include "common/curl/smtp.h"
#include "gateway/http/address.h"
#include "server/config/addresses.h"
#include "server/config/config.h"
#include "server/notices/webhook.h"

namespace gabion::serve {
namespace {

constexpr Duration kWebhookTime = std::chrono::seconds(20);

std::string origin_name(const std::string& web_url) {
  if (const auto address = gateway::http::Address::parse(web_url)) return address->host;
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return name.data();
}

// The address that people know, or else the admin port.
std::string alarm_link(const Config& config, const std::string& origin) {
  if (!config.web_url.empty()) return config.web_url.substr(0, config.web_url.find_last_not_of('/') + 1) + "/console/";
  const auto admin = listen_address(config.admin_listen);
  if (!admin || admin->port == 0) return "";
  const std::string host = admin->host == "0.0.0.0" || admin->host == "::" ? origin
                           : admin->host.find(':') != std::string::npos    ? "[" + admin->host + "]"
                                                                           : admin->host;
  return fmt::format("{}://{}:{}/console/#/cluster", config.speaks_tls() ? "https" : "http", host, admin->port);
}

}  // namespace

std::string server_of_url(std::string_view url) {
  const std::size_t scheme = url.find("://");
  return std::string(scheme == url.npos ? "" : url.substr(0, url.find_first_of("/?#", scheme + 3)));
}

Courier::Courier(Clock& clock, Rng& rng, const Config& config)
    : clock_(clock), rng_(rng), origin_(origin_name(config.web_url)), console_(alarm_link(config, origin_)) {}

task<Result<void>> Courier::send_mail(AlarmSettings::Mail server, std::vector<std::string> to, Mail mail, Duration limit) {
  const std::string id = fmt::format("{:016x}{:016x}", rng_.next(), rng_.next());
  const curl::MailServer through{server.url(), server.no_tls(), server.user(), server.password(), server.ca()};
  const curl::Envelope envelope{server.from(), to, format_mail(mail, server.from(), to, id, clock_.wall())};
  const auto send = [&] { return curl::send_mail(through, envelope, limit, [this] { return stopping_.is_set(); }); };
  asio::thread_pool thread(1);
  co_return co_await offload(thread.get_executor(), send);
}

task<Result<curl::Response>> Courier::call(curl::Request request) {
  curl::Client client(clock_, curl::Options());
  request.time = kWebhookTime;
  request.stopping = [this] { return stopping_.is_set(); };
  auto response = co_await client.fetch(std::move(request));
  if (!response) co_return response.error().as(Errc::unavailable);
  co_return response;
}

task<Result<void>> Courier::send_alarm(AlarmSettings settings, std::vector<std::string> to, AlarmMessage message,
                                       Duration limit) {
  if (!to.empty()) {
    Mail mail = alarm_mail(message);
    mail.link = console_;
    co_return co_await send_mail(settings.mail(), std::move(to), std::move(mail), limit);
  }
  CO_TRY(const curl::Response response, co_await call(webhook_request(settings.webhook(), message, clock_.wall())));
  co_return check_webhook_response(settings.webhook().format(), response);
}

task<Result<void>> Courier::send_heartbeat(std::string url) {
  curl::Request request;
  request.url = std::move(url);
  CO_TRY(const curl::Response response, co_await call(std::move(request)));
  co_return check_heartbeat_response(response);
}

}  // namespace gabion::serve
