// Proxies holds which reverse proxies one port trusts, and puts the client that they report into each RequestHead before a
// handler sees it. Handlers therefore use RequestHead::peer and ::encrypted and never read forwarding headers. Thread-safe.
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "gateway/http/forwarded.h"
#include "gateway/http/parser_types.h"

namespace gabion::gateway::http {

struct ProxyOptions {
  std::vector<AddressRange> trusted;
  ProxyHeaders headers = ProxyHeaders::automatic;
  bool protocol = false;  // connections from trusted proxies must start with a PROXY protocol header
};

class Proxies {
 public:
  // `clock` must outlive this object, and this object the heads that it has resolved.
  Proxies(ProxyOptions options, Clock& clock) : options_(std::move(options)), clock_(clock) {}

  bool expects_proxy_header(std::string_view peer) const { return options_.protocol && trusted_endpoint(peer).has_value(); }

  // On entry `head` describes the sender of the connection. If that is a trusted proxy, the client replaces it. Returns a refusal
  // if the client cannot be determined: serving the request as the proxy's own could give it the rights of the proxy's network.
  std::optional<Refusal> resolve(RequestHead& head);

  // Logs, at most once a minute, that a policy used `condition_key` while the forwarding headers from `peer` were ignored.
  void warn_ignored(std::string_view peer, std::string_view condition_key);

 private:
  std::optional<Endpoint> trusted_endpoint(std::string_view peer) const;

  const ProxyOptions options_;
  Clock& clock_;
  std::atomic<TimePoint> next_warning_{TimePoint::min()};
};

}  // namespace gabion::gateway::http
