#include "gateway/http/claimed_client.h"

#include "gateway/http/forwarded.h"

namespace gabion::gateway::http {

std::vector<std::string> claimed_client(const RequestHead& head) {
  constexpr std::size_t kHopsMax = 8;
  constexpr AddressRange kEverybody[] = {{.bits = 0}};
  if (head.find("x-forwarded-for") == nullptr && head.find("forwarded") == nullptr) {
    const std::string* const real = head.find("x-real-ip");
    if (real == nullptr) return {};
    return {Endpoint::parse(*real).value_or(Endpoint()).to_string()};
  }
  if (head.forwarding_ignored_by == nullptr) return {};
  const Sender peer{Endpoint::parse(head.peer).value_or(Endpoint())};
  const auto client = find_client(head.headers, peer, kEverybody, ProxyHeaders::automatic);
  if (!client || client->proxies.size() > kHopsMax) return {Endpoint().to_string()};
  std::vector<std::string> hops{client->endpoint.to_string()};
  for (std::size_t i = 1; i < client->proxies.size(); ++i) hops.push_back(client->proxies[i].to_string());
  return hops;
}

std::string edge_client(const RequestHead& head) {
  const std::string* const named = head.find("x-gabion-edge-client");
  return named == nullptr ? std::string() : Endpoint::parse(*named).value_or(Endpoint()).to_string();
}

}  // namespace gabion::gateway::http
