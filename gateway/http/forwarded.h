// Finds the client of a request that came from a trusted proxy, in X-Forwarded-For and X-Forwarded-Proto or in Forwarded
// (RFC 7239). Each proxy appends the address that it received the request from, so a chain is read from the right, up to the
// first address that is not trusted. Everything left of that address was written by the client and is never parsed. Pure.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "gateway/http/endpoint.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::http {

// The headers that the trusted proxies write. A proxy passes the other kind through as the client sent it. `automatic` accepts
// either kind, and rejects a request in which the two disagree, because it cannot tell which one is forged.
enum class ProxyHeaders { automatic, x_forwarded, forwarded };

// "auto", "x-forwarded" or "forwarded".
std::optional<ProxyHeaders> parse_proxy_headers(std::string_view name);

struct Sender {
  Endpoint endpoint;
  bool encrypted = false;
  std::vector<Endpoint> proxies = {};  // the trusted ones that relayed its request
};

bool is_trusted(std::span<const AddressRange> trusted, const Endpoint& endpoint);
bool has_forwarding_headers(const std::vector<Header>& headers);
// Whether any header shows that a proxy has passed the request on, trusted or not.
bool is_forwarded(const RequestHead& head);
// Whether the client is on this machine. The clients of a proxy on this machine are not.
bool is_local(const RequestHead& head);
// "https://files.example.com", as the client has addressed the server.
inline std::string requested_origin(const RequestHead& head) {
  return std::string(head.encrypted ? "https://" : "http://").append(head.get("host"));
}

// `proxy` is the trusted sender of the request; it supplies whatever the headers do not state. invalid: a trusted proxy reported
// something that is not an IP address. conflict: the two kinds of headers disagree.
Result<Sender> find_client(const std::vector<Header>& headers, const Sender& proxy, std::span<const AddressRange> trusted,
                           ProxyHeaders accepted);

}  // namespace gabion::gateway::http
