#include "server/tls/redirect.h"

#include <fmt/format.h>

#include "common/text.h"
#include "gateway/aws/claimed_key.h"

namespace gabion::serve {
namespace {

constexpr std::uint16_t kHttpsPort = 443;

bool is_signed(const gateway::http::RequestHead& head) {
  return head.find("authorization") != nullptr || to_lower(head.query()).find("signature=") != std::string::npos;
}

}  // namespace

std::string https_location(std::string_view host, std::uint16_t port, std::string_view target) {
  const std::size_t bracket = host.rfind(']');
  host = host.substr(0, host.find(':', bracket == host.npos ? 0 : bracket));
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.-_[]:";
  if (port == 0 || host.empty() || host.find_first_not_of(kLetters) != host.npos) return {};
  const std::string at = port == kHttpsPort ? std::string() : fmt::format(":{}", port);
  return fmt::format("https://{}{}{}", host, at, target);
}

task<void> RedirectHandler::handle(gateway::http::Exchange& exchange) {
  const auto& head = exchange.head();
  const bool reads = head.method == "GET" || head.method == "HEAD";
  int status = 403;
  std::string body = "this server accepts only https requests\n";
  const std::string location = https_location(head.get("host"), port_, head.target);
  if (reads && head.path().starts_with(acme::kChallengePath)) {
    auto answer = challenges_.find(head.path().substr(acme::kChallengePath.size()));
    status = answer ? 200 : 404;
    body = answer ? std::move(*answer) : "no such challenge\n";
  } else if (reads && !is_signed(head) && !location.empty()) {
    status = 301;
    body = "moved to " + location + "\n";
    exchange.set_header("Location", location);
  }
  if (status == 403 && refusals_ != nullptr) {
    // It has been sent in the clear.
    const std::string access_key = gateway::s3::loggable_access_key(gateway::s3::claimed_access_key(head), nullptr);
    gateway::audit::Event event;
    event.type = "redirect";
    event.source = head.peer;
    event.access_key = access_key;
    event.path = head.path();
    event.error = "AccessDenied";
    event.status = status;
    refusals_->note(event);
  }
  exchange.set_header("Content-Type", "text/plain");
  auto sent = co_await exchange.respond(status, std::move(body));
  (void)sent;  // the peer went away: nothing is left to do
}

}  // namespace gabion::serve
