#include "server/admin/health/link_health.h"

#include <fmt/format.h>

#include <algorithm>

#include "server/admin/abridged_list.h"
#include "server/admin/health/domains.h"

namespace gabion::serve {
namespace {

using metadata::cluster::LinkFault;

constexpr std::size_t kPeersNamedMax = 8, kLinksNamedMax = 3;

std::string node_with_address(const std::vector<NodeView>& nodes, NodeId id) {
  const auto node = std::ranges::find(nodes, id, &NodeView::id);
  return to_string(id) + (node == nodes.end() ? "" : place_of_node(*node));
}

std::string_view link_remedy(const LinkFault& fault) {
  return fault.loses_large_packets ? "check the MTU of the interfaces, switches and tunnels on the way"
                                   : "check firewalls, routes and cluster.advertise";
}

std::string_view link_symptom(const LinkFault& fault) {
  if (fault.loses_large_packets) return "loses large packets to or from";
  if (!fault.fails_outbound) return "cannot be reached by";
  return fault.fails_inbound ? "cannot reach or be reached by" : "cannot reach";
}

Problem unreachable_problem(const std::vector<NodeView>& nodes, NodeId node, const LinkFault& fault) {
  std::vector<std::string> peers;
  peers.reserve(fault.peers.size());
  for (const NodeId peer : fault.peers) peers.push_back(to_string(peer));
  return {Health::warn, "NODE_UNREACHABLE",
          fmt::format("{} runs, but {} {}, so it counts as down", node_with_address(nodes, node), link_symptom(fault),
                      abridged_list(peers, kPeersNamedMax)),
          fmt::format("{}; the node then returns by itself", link_remedy(fault)), to_string(node)};
}

}  // namespace

std::vector<Problem> link_problems(const std::vector<NodeView>& nodes, const std::vector<NodeReport>& reports) {
  std::vector<Problem> out;
  std::vector<std::string> links;
  std::string_view remedy;
  for (const NodeReport& report : reports) {
    const LinkFault& fault = report.link_fault;
    if (fault.is_blamed) {
      out.push_back(unreachable_problem(nodes, report.node, fault));
      continue;
    }
    for (const NodeId peer : fault.peers) {
      if (peer < report.node) continue;  // both ends have it
      if (links.empty()) remedy = link_remedy(fault);
      links.push_back(
          fmt::format("{} {} {}", node_with_address(nodes, report.node), link_symptom(fault), node_with_address(nodes, peer)));
    }
  }
  if (links.empty()) return out;
  out.push_back({Health::warn, "LINK_BROKEN",
                 abridged_list(links, kLinksNamedMax, "; ") + ". The cluster cannot tell which end is at fault",
                 fmt::format("at both ends, {}", remedy)});
  return out;
}

}  // namespace gabion::serve
