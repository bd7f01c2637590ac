// OneAddress serves the web application on the S3 port, under the host name of web.url. Every other response under that name
// shares the application's origin, and passes through a SandboxedExchange. See docs/design/console.md.
// Thread-safe; the handlers must outlive it.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "gateway/console/bundle.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::console {

class OneAddress final : public http::Handler {
 public:
  struct Options {
    std::string url;  // web.url; empty: the application is not served
    Bundle bundle;
    std::function<bool(std::string_view host)> names_bucket;
  };

  OneAddress(http::Handler& application, http::Handler& apis, Options options);
  task<void> handle(http::Exchange& exchange) override;

 private:
  bool is_for_application(const http::RequestHead& head) const;
  task<void> serve_sandboxed(http::Exchange& exchange);
  task<void> serve_with_directions(http::Exchange& exchange);

  http::Handler& application_;
  http::Handler& apis_;
  const Options options_;
  const std::string host_;  // of the URL, in lower case
};

}  // namespace gabion::gateway::console
