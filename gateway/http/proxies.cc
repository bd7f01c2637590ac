#include "gateway/http/proxies.h"

#include "common/log.h"

namespace gabion::gateway::http {
namespace {

constexpr Duration kWarningInterval = std::chrono::minutes(1);
constexpr Refusal kBadForwarding{400, "InvalidRequest",
                                 "The proxy's X-Forwarded-For or Forwarded header does not give the client's IP address."};
constexpr Refusal kConflictingForwarding{
    403, "AccessDenied",
    "The Forwarded and X-Forwarded-* headers disagree. Remove the client's header, or set proxy_headers on the server."};

}  // namespace

std::optional<Endpoint> Proxies::trusted_endpoint(std::string_view peer) const {
  const auto endpoint = options_.trusted.empty() ? std::nullopt : Endpoint::parse(peer);
  return endpoint && is_trusted(options_.trusted, *endpoint) ? endpoint : std::nullopt;
}

std::optional<Refusal> Proxies::resolve(RequestHead& head) {
  head.forwarding_ignored_by = nullptr;
  head.proxies.clear();
  if (!has_forwarding_headers(head.headers)) return std::nullopt;
  const auto proxy = trusted_endpoint(head.peer);
  if (!proxy) {
    head.forwarding_ignored_by = this;
    return std::nullopt;
  }
  const auto client = find_client(head.headers, {*proxy, head.encrypted}, options_.trusted, options_.headers);
  if (!client) return client.error().code == Errc::conflict ? kConflictingForwarding : kBadForwarding;
  head.peer = client->endpoint.to_string();
  head.encrypted = client->encrypted;
  head.proxies = client->proxies;
  head.tls_version = head.tls_cipher = {};  // they describe the proxy's connection
  return std::nullopt;
}

void Proxies::warn_ignored(std::string_view peer, std::string_view condition_key) {
  const TimePoint now = clock_.now();
  TimePoint due = next_warning_.load();
  if (now < due || !next_warning_.compare_exchange_strong(due, now + kWarningInterval)) return;
  LOG(warn, "http",
      "a policy depends on the client's address or TLS, but forwarding headers from an untrusted address were ignored; "
      "if it is your proxy, add it to --trusted-proxies",
      field("peer", peer), field("condition_key", condition_key));
}

void RequestHead::note_policy_use(std::string_view condition_key) const {
  if (forwarding_ignored_by != nullptr) forwarding_ignored_by->warn_ignored(peer, condition_key);
}

}  // namespace gabion::gateway::http
