#include "gateway/http/claimed_client.h"

#include "gateway/http/forwarded.h"

namespace gabion::gateway::http {

std::optional<std::string> claimed_client(const RequestHead& head) {
  if (head.find("x-forwarded-for") == nullptr && head.find("forwarded") == nullptr) {
    const std::string* const real = head.find("x-real-ip");
    if (real == nullptr) return std::nullopt;
    return Endpoint::parse(*real).value_or(Endpoint()).to_string();
  }
  if (head.forwarding_ignored_by == nullptr) return std::nullopt;
  const Sender proxy{Endpoint::parse(head.peer).value_or(Endpoint())};
  const auto client = find_client(head.headers, proxy, {}, ProxyHeaders::automatic);
  return (client ? client->endpoint : Endpoint()).to_string();
}

}  // namespace gabion::gateway::http
