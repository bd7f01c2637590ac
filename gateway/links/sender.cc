#include "gateway/links/sender.h"

#include <utility>

#include "gateway/links/names.h"

namespace gabion::gateway::links {

void set_private_headers(http::Exchange& exchange) {
  exchange.set_header("Cache-Control", exchange.head().path().ends_with("/thumbnail") ? "private" : "private, no-store");
  exchange.set_header("Referrer-Policy", "no-referrer");
  exchange.set_header("X-Content-Type-Options", "nosniff");
  exchange.set_header("X-Robots-Tag", "noindex, nofollow, noarchive");
}

void set_content_headers(http::Exchange& exchange, std::string_view name, std::string_view preview) {
  exchange.set_header("Content-Security-Policy", "sandbox");
  exchange.set_header("Content-Type", preview.empty() ? "application/octet-stream" : preview);
  exchange.set_header("Content-Disposition", content_disposition(name, !preview.empty()));
}

task<objects::Outcome<>> Sender::check() {
  auto allowed = co_await recheck_();
  checked_ = clock_.now();
  has_written_ = false;
  if (allowed) confirmed_ = checked_;
  if (!allowed && (allowed.error().code->status < 500 || checked_ - confirmed_ > kRecheckPatience)) co_return allowed;
  co_return objects::Outcome<>();
}

task<objects::Outcome<>> Sender::confirm() {
  if (has_written_) CO_CHECK(co_await check());
  co_return objects::Outcome<>();
}

task<objects::Outcome<>> Sender::write(Bytes piece) {
  if (clock_.now() - checked_ >= kRecheckInterval) CO_CHECK(co_await check());
  has_written_ = true;
  const auto written = co_await exchange_.write(std::move(piece));
  if (!written) co_return objects::Failure(kClientGone);
  co_return objects::Outcome<>();
}

}  // namespace gabion::gateway::links
