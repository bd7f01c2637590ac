#include "gateway/iam_api/web_fetch.h"

#include <fmt/format.h>

#include "common/net/tls.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr Duration kTimeMax = std::chrono::seconds(5);

}  // namespace

Result<WebAddress> WebAddress::parse(std::string_view url) {
  WebAddress out;
  TRY(static_cast<http::Address&>(out), http::Address::parse(url));
  if (out.secure || out.is_loopback()) return out;
  return Error(Errc::invalid, "identity providers must use https");
}

NetworkFetch::NetworkFetch(Clock& clock) : client_(clock, net::make_web_context(), kTimeMax) {}

task<Result<std::string>> NetworkFetch::ask(std::string url, http::Request request, net::Reach reach) {
  CO_TRY(WebAddress address, WebAddress::parse(url));
  request.headers.push_back({"Accept", "application/json"});
  CO_TRY(http::Answer answer, co_await client_.ask(std::move(address), std::move(request), reach));
  if (answer.status == 200) co_return std::move(answer.body);
  co_return Error(Errc::unavailable, fmt::format("{} answered {}: {}", url, answer.status, answer.body.substr(0, 200)));
}

}  // namespace gabion::gateway::iam::api
