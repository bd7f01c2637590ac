#include "server/tls/acme/transport.h"

#include <fmt/format.h>

#include "common/async.h"
#include "common/net/tls.h"

namespace gabion::serve::acme {
namespace {

namespace http = gateway::http;

constexpr Duration kAuthorityAnswerTime = std::chrono::seconds(30);

task<void> ask_into(Result<http::Answer>& answer, http::Client& client, http::Address to, http::Request request) {
  answer = co_await client.ask(std::move(to), std::move(request));
}

}  // namespace

HttpsTransport::HttpsTransport(Clock& clock, std::shared_ptr<ssl_ctx_st> trust, std::function<bool()> stopping)
    : client_(clock, std::move(trust), kAuthorityAnswerTime, std::move(stopping)) {}

Result<std::unique_ptr<HttpsTransport>> HttpsTransport::make(const std::string& ca_file, Clock& clock,
                                                             std::function<bool()> stopping) {
  TRY(auto trust, net::make_web_context(ca_file));
  return std::unique_ptr<HttpsTransport>(new HttpsTransport(clock, std::move(trust), std::move(stopping)));
}

Result<Answer> HttpsTransport::ask(std::string_view method, const std::string& url, const std::string& body) {
  TRY(http::Address to, http::Address::parse(url));
  if (!to.secure && !to.is_loopback()) {
    return Error(Errc::invalid, fmt::format("{}: an ACME server must use https", url));
  }
  http::Request request;
  request.method = method;
  request.headers.push_back({"Content-Type", "application/jose+json"});
  request.body = body;
  Result<http::Answer> received = Error(Errc::internal, "not asked");
  Gate gate;
  spawn(io_.get_executor(), gate, "acme request", ask_into(received, client_, std::move(to), std::move(request)));
  io_.run();
  io_.restart();
  TRY(http::Answer whole, std::move(received));
  Answer answer;
  answer.status = whole.status;
  answer.nonce = whole.get("replay-nonce");
  answer.location = whole.get("location");
  answer.body = std::move(whole.body);
  return answer;
}

}  // namespace gabion::serve::acme
