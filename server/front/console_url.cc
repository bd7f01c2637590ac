#include "server/front/console_url.h"

#include <fmt/format.h>

#include "gateway/http/address.h"
#include "server/config/addresses.h"

namespace gabion::serve {

std::string console_url(const Config& config, std::uint16_t port, std::string_view s3_origin) {
  if (!config.web_url.empty()) return config.web_url.substr(0, config.web_url.find_last_not_of('/') + 1) + "/console/";
  // The configuration was checked.
  std::string host = listen_address(config.web_listen.empty() ? config.admin_listen : config.web_listen)->host;
  const bool is_any = host == "0.0.0.0" || host == "::";
  const auto reached = gateway::http::Address::parse(s3_origin);
  if (reached && (is_any || host == listen_address(config.listen)->host)) {
    host = reached->host;
  } else if (is_any) {
    host = "localhost";
  }
  if (host.find(':') != std::string::npos) host = "[" + host + "]";
  return fmt::format("{}://{}:{}/console/", config.speaks_tls() ? "https" : "http", host, port);
}

}  // namespace gabion::serve
