// Endpoint is an IP address with a port, as sockets and proxies report a client. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/address_range.h"

namespace gabion::gateway::http {

struct Endpoint {
  // "192.0.2.7", "192.0.2.7:4711", "2001:db8::1", "[2001:db8::1]" or "[2001:db8::1]:4711". An obfuscated port of RFC 7239
  // ("192.0.2.7:_abc") counts as unknown.
  static std::optional<Endpoint> parse(std::string_view text);
  // The form of RequestHead::peer: "192.0.2.7:4711" or "[2001:db8::1]:4711". An IPv4-mapped address is written as IPv4.
  std::string to_string() const;

  AddressRange ip;         // a single address
  std::uint16_t port = 0;  // 0: unknown
};

}  // namespace gabion::gateway::http
