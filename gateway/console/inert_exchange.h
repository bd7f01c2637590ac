// InertExchange makes the response of another handler harmless in a browser: whatever its content and the settings of its
// bucket, it runs no script, and no shared cache or other origin gets it. For one request; `inner` must outlive it.
#pragma once

#include <string>
#include <string_view>

#include "common/text.h"
#include "gateway/http/relayed_exchange.h"

namespace gabion::gateway::console {

class InertExchange : public http::RelayedExchange {
 public:
  // The caller sets the protecting headers on `inner`, with protect().
  using RelayedExchange::RelayedExchange;

  static void protect(http::Exchange& exchange, std::string_view cache_control) {
    exchange.set_header("Content-Security-Policy", "sandbox");
    exchange.set_header("X-Content-Type-Options", "nosniff");
    exchange.set_header("Referrer-Policy", "no-referrer");
    exchange.set_header("Cache-Control", cache_control);
  }

  void set_header(std::string_view name, std::string_view value) override {
    const std::string lower = to_lower(name);
    const bool is_replaced = lower == "content-security-policy" || lower == "x-content-type-options" ||
                             lower == "referrer-policy" || lower == "cache-control" || lower.starts_with("access-control-");
    if (!is_replaced) inner_.set_header(name, value);
  }
};

}  // namespace gabion::gateway::console
