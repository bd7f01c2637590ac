#include "gateway/http/endpoint.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::http {

std::optional<Endpoint> Endpoint::parse(std::string_view text) {
  std::string_view host = text;
  std::string_view suffix;  // empty, or ":PORT"
  if (text.starts_with('[')) {
    const std::size_t bracket = text.find(']');
    if (bracket == std::string_view::npos) return std::nullopt;
    host = text.substr(1, bracket - 1);
    suffix = text.substr(bracket + 1);
  } else if (std::ranges::count(text, ':') == 1) {
    host = text.substr(0, text.find(':'));
    suffix = text.substr(host.size());
  }
  const auto ip = host.find('/') == std::string_view::npos ? parse_address_range(host) : std::nullopt;
  if (!ip) return std::nullopt;
  if (suffix.empty() || suffix.starts_with(":_")) return Endpoint{*ip, 0};
  const auto port = suffix.starts_with(':') ? parse_u64(suffix.substr(1)) : std::nullopt;
  if (!port || *port > UINT16_MAX) return std::nullopt;
  return Endpoint{*ip, static_cast<std::uint16_t>(*port)};
}

std::string Endpoint::to_string() const {
  static const AddressRange kAllIpv4 = *parse_address_range("0.0.0.0/0");
  char text[INET6_ADDRSTRLEN] = "";
  if (kAllIpv4.contains(ip)) {
    return fmt::format("{}:{}", ::inet_ntop(AF_INET, ip.address.data() + AddressRange::kMappedBits / 8, text, sizeof text), port);
  }
  return fmt::format("[{}]:{}", ::inet_ntop(AF_INET6, ip.address.data(), text, sizeof text), port);
}

}  // namespace gabion::gateway::http
