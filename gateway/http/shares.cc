#include "gateway/http/shares.h"

#include <arpa/inet.h>

#include <algorithm>
#include <utility>

namespace gabion::gateway::http {
namespace {

// Who has one address of IPv6 has the 2^64 around it as well.
constexpr std::size_t kNetworkBytes = 8;

std::string network_of(std::string_view peer) {
  const std::string host(peer.substr(0, peer.rfind(':')));
  if (!host.starts_with('[')) return host;
  in6_addr address{};
  const bool known = ::inet_pton(AF_INET6, host.substr(1, host.size() - 2).c_str(), &address) == 1;
  if (!known || IN6_IS_ADDR_V4MAPPED(&address)) return host;
  return std::string(reinterpret_cast<const char*>(&address), kNetworkBytes);
}

}  // namespace

std::optional<Rank> rank_of(const Standing& standing, std::size_t held_by_newcomer, Duration idle_kept) {
  const bool idles = !standing.serving && standing.lost >= idle_kept;
  if (idles && !standing.proved) return Rank(3, 0, true, standing.lost);
  if (standing.held > std::max(kConnectionsGuaranteed, held_by_newcomer)) {
    return Rank(2, standing.held, !standing.serving, standing.lost);
  }
  if (idles) return Rank(1, standing.held, true, standing.lost);
  return std::nullopt;
}

Shares::Share::Share(Shares& shares, std::string_view peer_address)
    : shares_(shares), network_(network_of(peer_address)), party_(shares.enter(kAddress + network_)) {}

void Shares::Share::set_client(std::string_view peer_address) {
  std::string network = network_of(peer_address);
  if (network == network_) return;
  network_ = std::move(network);
  shares_.leave(*std::exchange(party_, shares_.enter(kAddress + network_)));
}

void Shares::Share::prove(std::string_view tenant) {
  if (proved() && std::string_view(party_->first).substr(1) == tenant) return;
  shares_.leave(*std::exchange(party_, shares_.enter(std::string(1, kTenant).append(tenant))));
}

Shares::Parties::value_type* Shares::enter(std::string name) {
  const std::lock_guard lock(mutex_);
  auto& party = *parties_.try_emplace(std::move(name)).first;
  party.second.fetch_add(1, std::memory_order_relaxed);
  return &party;
}

void Shares::leave(Parties::value_type& party) {
  const std::lock_guard lock(mutex_);
  if (party.second.fetch_sub(1, std::memory_order_relaxed) == 1) parties_.erase(std::string(party.first));
}

}  // namespace gabion::gateway::http
