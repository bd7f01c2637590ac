// Decides from the nodes' failed probes which node has a bad link. A failed probe alone does not show which end is at fault, so
// a node is blamed only if it has more broken links than two of the nodes at their other ends. Pure.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"

namespace gabion::metadata::cluster {

// Longer than a dead node counts as up, and than two probes take to time out.
inline constexpr Duration kBlameAfter = std::chrono::seconds(7);
// The other nodes have had time to probe both ends.
inline constexpr Duration kBrokenLinkAfter = std::chrono::seconds(11);

// Between two running nodes.
struct FailedProbe {
  NodeId from{}, to{};
  Duration duration{0};  // for which it has failed without a break
  bool loses_large_packets = false;
};

struct LinkFault {
  bool is_blamed = false;     // the node counts as down. Otherwise either end of each link may be at fault
  std::vector<NodeId> peers;  // at the other ends, ascending
  bool fails_inbound = false, fails_outbound = false;
  bool loses_large_packets = false;  // on most of these links
  bool is_isolated = false;          // it is blamed, and its own requests fail on half of its peers or more
};

// `running`: how many nodes there are that could be probed. A link to a blamed node is not held against its other end.
std::map<NodeId, LinkFault> find_link_faults(std::span<const FailedProbe> probes, std::size_t running,
                                             Duration blame_after = kBlameAfter);

}  // namespace gabion::metadata::cluster
