// Parses the header that a proxy sends first on a connection with the PROXY protocol, version 1 (text) or 2 (binary). Pure.
// Source: doc/proxy-protocol.txt of HAProxy.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "common/result.h"
#include "gateway/http/endpoint.h"

namespace gabion::gateway::http {

inline constexpr std::size_t kProxyHeaderMax = 4096;

struct ProxyHeader {
  // If not 0, the header is incomplete and has at least this many more bytes. A caller that reads no more than that never
  // consumes what follows the header, such as a TLS handshake.
  std::size_t missing = 0;
  std::optional<Endpoint> client;  // nullopt: the proxy's own connection, such as a health check
  bool encrypted = false;          // version 2: the client reached the proxy over TLS
};

// `received`: the first bytes of the connection. invalid: they are not a PROXY header.
Result<ProxyHeader> parse_proxy_header(std::string_view received);

}  // namespace gabion::gateway::http
