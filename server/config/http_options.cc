#include "server/config/http_options.h"

#include <fmt/format.h>

#include <algorithm>

#include "server/config/descriptors.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kPortNames[] = {"s3", "admin", "redirect", "web"};  // in the order of HttpPort

}  // namespace

std::string_view port_name(HttpPort port) { return kPortNames[static_cast<std::size_t>(port)]; }

Result<void> check_proxies(const Config& config) {
  for (const std::string& range : config.trusted_proxies) {
    if (parse_address_range(range)) continue;
    return Error(Errc::invalid,
                 fmt::format("trusted_proxies: '{}' is not an IP address or a CIDR range such as 10.0.0.0/24", range));
  }
  if (!gateway::http::parse_proxy_headers(config.proxy_headers)) {
    return Error(Errc::invalid, "proxy_headers must be auto, x-forwarded or forwarded");
  }
  for (const std::string& port : config.proxy_protocol) {
    if (std::ranges::count(kPortNames, std::string_view(port)) != 0) continue;
    return Error(Errc::invalid, fmt::format("proxy_protocol: '{}' is not s3, admin, redirect or web", port));
  }
  if (!config.proxy_protocol.empty() && config.trusted_proxies.empty()) {
    return Error(Errc::invalid, "proxy_protocol needs trusted_proxies");
  }
  return {};
}

gateway::http::ServerOptions http_options(const Config& config, HttpPort port, net::ListenAddress address,
                                          std::shared_ptr<net::TlsContext> tls) {
  gateway::http::ServerOptions options;
  options.address = std::move(address);
  if (tls && config.tls_hsts_seconds != 0) {
    options.fixed_headers = fmt::format("Strict-Transport-Security: max-age={}\r\n", config.tls_hsts_seconds);
  }
  options.tls = std::move(tls);
  const DescriptorBudget budget = descriptor_budget(config);
  const PortBudget& share = port == HttpPort::s3 ? budget.s3 : budget.auxiliary;
  options.max_connections = share.connections;
  options.max_closing = share.closing;
  for (const std::string& range : config.trusted_proxies) options.proxies.trusted.push_back(*parse_address_range(range));
  options.proxies.headers = *gateway::http::parse_proxy_headers(config.proxy_headers);
  options.proxies.protocol = std::ranges::count(config.proxy_protocol, port_name(port)) != 0;
  options.limits.head_time = std::chrono::seconds(config.header_timeout_seconds);
  options.limits.idle_time = std::chrono::seconds(config.idle_timeout_seconds);
  options.limits.body_bytes_per_second = config.body_bytes_per_second;
  return options;
}

}  // namespace gabion::serve
