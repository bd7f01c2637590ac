// The rule: the largest failure that the cluster must survive. Placement, the automatic code, the voters, plans and health all
// follow it. Unless an operator has set it, it is the widest level of cluster.domain with three domains that each have data and
// metadata nodes; else a node; with one node, a drive. Nodes that are down or out still count, so a failure never lowers it.
// Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "erasure/codec.h"
#include "metadata/records.pb.h"
#include "ring/tolerance.h"

namespace gabion::metadata::cluster {

inline constexpr std::size_t kDomainsForQuorum = 3;

ring::Height rule_of(const ClusterState& state);
void store_rule(ClusterState& state, std::optional<ring::Height> rule);  // none: it follows the layout
// What re-encoding aims for by itself: the rule, or at most a node while ClusterState.codes_held is set.
ring::Height rule_for_codes(const ClusterState& state);

// The node's domains, widest first, and the node itself. Levels count only once every node has them.
std::vector<std::string> path_of(const ClusterState& state, const NodeInfo& node);
// For each domain of that height how many of its drives are counted; those without any are left out. By default, a drive counts
// if it takes data.
using DriveFilter = std::function<bool(const DriveInfo&)>;
std::vector<std::size_t> drives_by_domain(const ClusterState& state, ring::Height height, const DriveFilter& is_counted = {});
// Some placement on these domains puts no more shards into one than the code's parity.
bool can_survive(const std::vector<std::size_t>& domains, erasure::Profile code);
// What the quorum survives once the voters have moved apart.
ring::Tolerance quorum_forecast(const ClusterState& state);

// The rule and the names of the levels, for people.
struct Levels {
  // "zone" if the names of all domains of the level begin with such a word; otherwise "level-1 domain".
  std::string noun(ring::Height height) const;
  // As the command line takes it: "node", "zone", "level-1".
  std::string word(ring::Height height) const;

  ring::Height rule = ring::kNodeHeight;
  bool is_automatic = true;
  bool codes_held = false;
  std::vector<std::string> words = {};  // from ring::kDomainHeight on
};
Levels levels_of(const ClusterState& state);
// Takes a Levels::word() or the number of a level, from 1 for the widest. invalid: it names what is possible.
Result<ring::Height> parse_rule(const ClusterState& state, std::string_view text);

}  // namespace gabion::metadata::cluster
