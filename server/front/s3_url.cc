#include "server/front/s3_url.h"

#include <fmt/format.h>

#include "server/config/addresses.h"

namespace gabion::serve {

std::string s3_port_url(const Config& config, std::uint16_t port) {
  const std::string& url = config.web_s3_url.empty() ? config.web_url : config.web_s3_url;
  if (!url.empty()) return url.substr(0, url.find_last_not_of('/') + 1);
  if (port == 0) return {};
  // The configuration was checked.
  std::string host = listen_address(config.listen)->host;
  if (host == "0.0.0.0" || host == "::") {
    const auto advertised = peer_address(NodeId{}, config.cluster_advertise);
    host = advertised ? advertised->host : "localhost";
  }
  if (host.find(':') != std::string::npos) host = "[" + host + "]";
  return fmt::format("{}://{}:{}", config.speaks_tls() ? "https" : "http", host, port);
}

}  // namespace gabion::serve
