#include "gateway/iam_api/web_fetch.h"

#include <fmt/format.h>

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

NetworkFetch::NetworkFetch(Clock& clock) : client_(clock, curl::Options()) {}

task<Result<std::string>> NetworkFetch::ask(std::string url, curl::Request request, net::Reach reach) {
  CO_TRY(const WebAddress address, WebAddress::parse(url));
  request.url = address.url();
  request.reach = reach;
  request.time = kTimeMax;
  // Kubernetes serves its keys only as the second type (RFC 7517, section 8.5).
  request.headers.push_back({"Accept", "application/json, application/jwk-set+json"});
  CO_TRY(curl::Response answer, co_await client_.fetch(std::move(request)));
  if (answer.status == 200) co_return std::move(answer.body);
  const bool is_rejected = answer.status / 100 == 4 && answer.body.find(R"("invalid_grant")") != std::string::npos;
  co_return Error(is_rejected ? Errc::not_found : Errc::unavailable,
                  fmt::format("{} answered {}: {}", url, answer.status, answer.body.substr(0, 200)));
}

}  // namespace gabion::gateway::iam::api
