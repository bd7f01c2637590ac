#include "gateway/swift/web/responder.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::swift::front {

int status_of(Errc code) {
  switch (code) {
    case Errc::invalid: return 400;
    case Errc::denied: return 401;
    case Errc::too_large: return 413;
    case Errc::end_of_stream: return 499;
    default: return 503;
  }
}

std::string status_line(int status) {
  // Clients compare these texts, and Swift uses the phrase from before RFC 9110.
  return fmt::format("{} {}", status, status == 422 ? "Unprocessable Entity" : http::reason_phrase(status));
}

void set_transaction_id(http::Exchange& exchange, WallMicros now) {
  constexpr std::size_t kExtraMax = 32;
  std::string id = fmt::format("tx{:0>21}-{:010x}", to_lower(exchange.request_id()), now / 1'000'000);
  if (const std::string_view extra = exchange.head().get("x-trans-id-extra"); !extra.empty()) {
    id.append("-").append(percent_encode(extra.substr(0, kExtraMax), Slash::keep));
  }
  exchange.set_header("X-Trans-Id", id);
  exchange.set_header("X-Openstack-Request-Id", id);
}

void Responder::set_caller(iam::IdentityPtr identity, std::string access_key) {
  identity_ = std::move(identity);
  access_key_ = std::move(access_key);
  if (identity_) exchange.set_tenant(identity_->tenant);
}

audit::Event Responder::event(int status) const {
  const http::RequestHead& head = exchange.head();
  audit::Event out;
  out.type = "swift";
  out.request_id = exchange.request_id();
  out.source = head.peer;
  out.access_key = access_key_;
  if (identity_) {
    out.tenant = identity_->tenant;
    out.principal = identity_->arn;
  }
  out.operation = operation;
  out.path = head.path();
  out.detail = detail;
  out.user_agent = head.get("user-agent");
  out.status = status;
  if (status >= 400) out.error = http::reason_phrase(status);
  out.bytes_in = exchange.bytes_in();
  out.bytes_out = exchange.bytes_out();
  return out;
}

task<Result<void>> Responder::record_before_response(int status) {
  if (site_.audit == nullptr || !site_.audit->is_strict()) {
    this->record(status);
    co_return Result<void>();
  }
  const audit::Event record = event(status);
  recorded_ = site_.audit->works() && co_await site_.audit->record_durably(std::span(&record, 1));
  if (recorded_) co_return Result<void>();
  co_return Error(Errc::unavailable, "The audit log of this server cannot be written, so it issues no tokens.");
}

void Responder::record(int status) {
  if (site_.audit != nullptr && !operation.empty() && !std::exchange(recorded_, true)) site_.audit->record(event(status));
}

void Responder::set_headers(std::string_view content_type) {
  set_transaction_id(exchange, site_.clock.wall());
  exchange.set_header("Content-Type", content_type);
  exchange.set_header("X-Content-Type-Options", "nosniff");
}

task<void> Responder::respond(int status, std::string_view content_type, std::string body) {
  set_headers(content_type);
  if (status == 401) {
    exchange.set_header("Www-Authenticate", fmt::format("Swift realm=\"{}\"", percent_encode(realm, Slash::encode)));
  }
  co_await exchange.respond(status, std::move(body));
  record(status);
}

task<void> Responder::refuse(int status, std::string message) { return respond(status, kPlainText, std::move(message) + "\n"); }

}  // namespace gabion::gateway::swift::front
