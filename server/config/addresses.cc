#include "server/config/addresses.h"

#include <fmt/format.h>

#include "common/text.h"
#include "common/text_file.h"

namespace gabion::serve {
namespace {

struct HostPort {
  std::string host;
  std::uint16_t port = 0;
};

Result<HostPort> parse(std::string_view text) {
  const auto colon = text.rfind(':');
  const auto port = colon == std::string_view::npos ? std::nullopt : parse_u64(text.substr(colon + 1));
  if (!port || *port > 65535) {
    return Error(Errc::invalid, fmt::format("'{}' is not ADDRESS:PORT, such as 0.0.0.0:9000 or [::]:9000", text));
  }
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return HostPort{std::string(host), static_cast<std::uint16_t>(*port)};
}

}  // namespace

Result<net::ListenAddress> listen_address(std::string_view text) {
  TRY(HostPort parsed, parse(text));
  return net::ListenAddress{.host = parsed.host.empty() ? "0.0.0.0" : std::move(parsed.host), .port = parsed.port};
}

// An IPv6 socket takes both families, unless the machine has no IPv6 or has turned that off.
std::string all_addresses() {
  const auto only = read_text_file("/proc/sys/net/ipv6/bindv6only", 16);
  return only && only->starts_with('0') ? "[::]" : "0.0.0.0";
}

Result<net::ListenAddress> cluster_listen_address(std::string_view text) {
  TRY(net::ListenAddress address, listen_address(text));
  if (address.host.find(':') != std::string::npos || address.host.find_first_not_of("0123456789.") == std::string::npos) {
    return address;
  }
  return listen_address(fmt::format("{}:{}", address.host == "localhost" ? "127.0.0.1" : all_addresses(), address.port));
}

Result<rpc::PeerAddress> peer_address(NodeId node, std::string_view text) {
  TRY(HostPort parsed, parse(text));
  if (parsed.host.empty()) return Error(Errc::invalid, fmt::format("'{}' has no host", text));
  return rpc::PeerAddress{node, std::move(parsed.host), parsed.port};
}

Result<void> check_reachable(std::string_view text) {
  TRY(const HostPort parsed, parse(text));
  if (!parsed.host.empty() && parsed.host != "0.0.0.0" && parsed.host != "::" && parsed.port != 0) return {};
  return Error(Errc::invalid, fmt::format("other nodes cannot reach this one at '{}': give its host name instead, "
                                          "or set cluster.advertise to HOST:PORT", text));
}

}  // namespace gabion::serve
