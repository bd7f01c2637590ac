#include "metadata/cluster/link_faults.h"

#include <algorithm>
#include <utility>

namespace gabion::metadata::cluster {
namespace {

// As one of its ends sees it.
struct BrokenLink {
  Duration duration{0};
  bool inbound = false, outbound = false, loses_large_packets = false;
};
using BrokenLinks = std::map<NodeId, BrokenLink>;  // by the other end

// Among nodes with equally many broken links, the one that cannot be called is the likelier cause.
using Suspicion = std::pair<std::size_t, std::ptrdiff_t>;

Suspicion suspicion_of(const BrokenLinks& links) {
  return {links.size(), std::ranges::count_if(links, [](const auto& link) { return link.second.inbound; })};
}

LinkFault fault_of(const BrokenLinks& links, bool is_blamed, std::size_t running) {
  LinkFault fault;
  fault.is_blamed = is_blamed;
  std::size_t lossy = 0, unusable = 0;
  for (const auto& [peer, link] : links) {
    fault.peers.push_back(peer);
    fault.fails_inbound |= link.inbound;
    fault.fails_outbound |= link.outbound;
    lossy += link.loses_large_packets ? 1 : 0;
    unusable += link.outbound || link.loses_large_packets ? 1 : 0;
  }
  fault.loses_large_packets = 2 * lossy > links.size();
  fault.is_isolated = is_blamed && 2 * unusable + 1 >= running;
  return fault;
}

}  // namespace

std::map<NodeId, LinkFault> find_link_faults(std::span<const FailedProbe> probes, std::size_t running, Duration blame_after) {
  std::map<NodeId, BrokenLinks> broken;
  for (const FailedProbe& probe : probes) {
    BrokenLink &out = broken[probe.from][probe.to], &in = broken[probe.to][probe.from];
    out.outbound = in.inbound = true;
    out.duration = in.duration = std::max(out.duration, probe.duration);
    out.loses_large_packets = in.loses_large_packets = out.loses_large_packets || probe.loses_large_packets;
  }
  // Recent failures count here too: the first node that notices a zone's outage is not its cause.
  std::map<NodeId, Suspicion> suspicion;
  for (const auto& [node, links] : broken) suspicion[node] = suspicion_of(links);

  std::map<NodeId, LinkFault> faults;
  for (const auto& [node, links] : broken) {
    BrokenLinks own;
    std::size_t lasting = 0;
    for (const auto& [peer, link] : links) {
      if (suspicion.at(peer) >= suspicion.at(node)) continue;
      own.emplace(peer, link);
      lasting += link.duration >= blame_after ? 1 : 0;
    }
    if (lasting >= 2) faults[node] = fault_of(own, true, running);
  }
  const auto is_blamed = [&](NodeId node) { return faults.contains(node) && faults.at(node).is_blamed; };
  for (auto& [node, links] : broken) {
    if (is_blamed(node)) continue;
    std::erase_if(links, [&](const auto& link) { return link.second.duration < kBrokenLinkAfter || is_blamed(link.first); });
    if (!links.empty()) faults[node] = fault_of(links, false, running);
  }
  return faults;
}

}  // namespace gabion::metadata::cluster
