// RedirectHandler answers plain HTTP beside an https port: it sends browsers on, refuses requests that are signed or change
// something, as their sender must learn not to send them in the clear, and answers ACME's challenges. Thread-safe.
#pragma once

#include <cstdint>

#include "gateway/audit/refusals.h"
#include "gateway/http/exchange.h"
#include "server/tls/acme/challenges.h"

namespace gabion::serve {

class RedirectHandler final : public gateway::http::Handler {
 public:
  // `port` is where https is spoken. The challenges outlive it.
  // `refusals`: nullptr when there is no audit log.
  RedirectHandler(const acme::Challenges& challenges, std::uint16_t port, gateway::audit::Refusals* refusals = nullptr)
      : challenges_(challenges), port_(port), refusals_(refusals) {}
  task<void> handle(gateway::http::Exchange& exchange) override;

 private:
  const acme::Challenges& challenges_;
  const std::uint16_t port_;
  gateway::audit::Refusals* const refusals_;
};

// Where a request with this Host header and target is sent; empty when the header names no host, or there is no such port.
std::string https_location(std::string_view host, std::uint16_t port, std::string_view target);

}  // namespace gabion::serve
