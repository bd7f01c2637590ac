#include "server/tls/acme/transport.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/async.h"
#include "common/text.h"
#include "gateway/http/address.h"

namespace gabion::serve::acme {
namespace {

constexpr Duration kAuthorityAnswerTime = std::chrono::seconds(30);
constexpr std::uint64_t kRetryAfterSecondsMax = 7 * 86400;  // the longest window of Let's Encrypt's limits

task<void> ask_into(Result<curl::Response>& answer, curl::Client& client, curl::Request request) {
  answer = co_await client.fetch(std::move(request));
}

// Seconds, or a date (RFC 9110, section 10.2.3).
Duration retry_after_of(std::string_view value, WallMicros now) {
  const WallMicros until = parse_http_date(value).value_or(now);
  const std::uint64_t seconds = parse_u64(value).value_or((until - std::min(until, now)) / 1'000'000);
  return std::chrono::seconds(std::min(seconds, kRetryAfterSecondsMax));
}

}  // namespace

Result<std::unique_ptr<HttpsTransport>> HttpsTransport::make(const std::string& ca_file, Clock& clock,
                                                             std::function<bool()> stopping) {
  curl::Options options;
  options.ca_file = ca_file;
  options.time = kAuthorityAnswerTime;
  options.stopping = std::move(stopping);
  TRY_OK(curl::check(options));
  return std::unique_ptr<HttpsTransport>(new HttpsTransport(clock, std::move(options)));
}

Result<Answer> HttpsTransport::ask(std::string_view method, const std::string& url, const std::string& body) {
  TRY(const auto to, gateway::http::Address::parse(url));
  if (!to.secure && !to.is_loopback()) {
    return Error(Errc::invalid, fmt::format("{}: an ACME server must use https", url));
  }
  curl::Request request;
  request.url = url;
  request.method = method;
  request.headers.push_back({"Content-Type", "application/jose+json"});
  request.body = body;
  Result<curl::Response> received = Error(Errc::internal, "not asked");
  Gate gate;
  spawn(io_.get_executor(), gate, "acme request", ask_into(received, client_, std::move(request)));
  io_.run();
  io_.restart();
  TRY(curl::Response whole, std::move(received));
  Answer answer;
  answer.status = whole.status;
  answer.nonce = whole.get("replay-nonce");
  answer.location = whole.get("location");
  answer.retry_after = retry_after_of(whole.get("retry-after"), clock_.wall());
  answer.body = std::move(whole.body);
  return answer;
}

}  // namespace gabion::serve::acme
