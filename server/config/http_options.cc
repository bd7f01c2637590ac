#include "server/config/http_options.h"

#include <fmt/format.h>

namespace gabion::serve {

gateway::http::ServerOptions http_options(const Config& config, net::ListenAddress address,
                                          std::shared_ptr<net::TlsContext> tls) {
  gateway::http::ServerOptions options;
  options.address = std::move(address);
  if (tls && config.tls_hsts_seconds != 0) {
    options.fixed_headers = fmt::format("Strict-Transport-Security: max-age={}\r\n", config.tls_hsts_seconds);
  }
  options.tls = std::move(tls);
  options.max_connections = config.connections;
  options.limits.head_time = std::chrono::seconds(config.header_timeout_seconds);
  options.limits.idle_time = std::chrono::seconds(config.idle_timeout_seconds);
  options.limits.body_bytes_per_second = config.body_bytes_per_second;
  return options;
}

}  // namespace gabion::serve
