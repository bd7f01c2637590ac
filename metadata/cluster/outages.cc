#include "metadata/cluster/outages.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "metadata/cluster/absences.h"
#include "metadata/cluster/automatic_code.h"
#include "metadata/cluster/ring_change.h"
#include "metadata/cluster/survival.h"

namespace gabion::metadata::cluster {
namespace {

// Without the nodes that are out. Empty: no domain around the node is down as a whole. Below the rule's level, a
// domain with one node is just that node.
NodeList failed_domain(const ClusterState& state, NodeId node, const std::set<NodeId>& down) {
  const NodeInfo* const own = find_node(state, node);
  if (own == nullptr) return {};
  const std::vector<std::string> path = path_of(state, *own);
  for (auto end = path.begin() + 1; end != path.end(); ++end) {
    NodeList nodes;
    for (const NodeInfo& other : state.nodes()) {
      if (!other.out() && std::equal(path.begin(), end, other.domain().begin())) nodes.push_back(NodeId{other.id()});
    }
    if (!std::ranges::all_of(nodes, [&](NodeId each) { return down.contains(each); })) continue;
    const ring::Height height = ring::kNodeHeight + static_cast<ring::Height>(path.end() - end);
    return nodes.size() == 1 && height < rule_of(state) ? NodeList() : nodes;
  }
  return {};
}

Result<void> check_rest_suffices(const ClusterState& state, const NodeList& nodes, const Facts& facts) {
  ClusterState rest = state;
  for (NodeInfo& node : *rest.mutable_nodes()) {
    if (std::ranges::count(nodes, NodeId{node.id()}) != 0) node.set_out(true);
  }
  const Levels levels = levels_of(state);
  const auto below_rule = [&](const std::string& what) {
    return Error(Errc::denied,
                 fmt::format("on the other nodes, {} would not survive the loss of a {}", what, levels.noun(levels.rule)));
  };
  if (quorum_forecast(state).meets(levels.rule) && !quorum_forecast(rest).meets(levels.rule)) return below_rule("the metadata");
  if (drives_by_domain(rest, ring::kDriveHeight) == drives_by_domain(state, ring::kDriveHeight)) return {};
  const std::vector<std::size_t> before = drives_by_domain(state, levels.rule), after = drives_by_domain(rest, levels.rule);
  TRY(const ring::Ring ring, current_ring(state));
  for (const erasure::Profile code : codes_in_use(state, ring, facts)) {
    const bool must = code == profile_of(state) || can_survive(before, code);
    if (must && !can_survive(after, code)) return below_rule("data with the code " + erasure::to_string(code));
  }
  if (would_fit(rest, profile_of(state), facts)) return {};
  return Error(Errc::denied, "the other nodes have too little room for its data");
}

NodeList absent_with(const ClusterState& state, NodeId node, const std::set<NodeId>& down) {
  NodeList nodes = failed_domain(state, node, down);
  if (nodes.empty()) nodes.push_back(node);
  std::erase_if(nodes, [&](NodeId each) { return find_window(state, each) != nullptr; });
  return nodes;
}

}  // namespace

std::vector<NodeId> AbsenceTimer::due(const ClusterState& state, const std::map<NodeId, Duration>& down, Duration out_after,
                                      TimePoint now) {
  std::erase_if(absences_, [&](const auto& absence) { return !down.contains(absence.first); });
  std::set<NodeId> all, seen;
  for (const auto& [node, down_for] : down) all.insert(node);
  std::vector<NodeId> out;
  for (const NodeId first : all) {
    if (seen.contains(first)) continue;
    const NodeList group = absent_with(state, first, all);
    bool is_due = !group.empty();
    for (const NodeId node : group) {
      Absence& absence = absences_.try_emplace(node, Absence{group.size(), now - down.at(node)}).first->second;
      if (std::exchange(absence.group, group.size()) > group.size()) absence.since = now;
      is_due = is_due && std::min(down.at(node), now - absence.since) >= out_after;
      seen.insert(node);
    }
    if (is_due) out.push_back(group.front());
  }
  return out;
}

Result<Change> mark_absent_out(const ClusterState& state, NodeId node, const std::set<NodeId>& down, const Facts& facts) {
  if (const NodeList domain = failed_domain(state, node, down); !domain.empty())
    TRY_OK(check_rest_suffices(state, domain, facts));
  const NodeList nodes = absent_with(state, node, down);
  TRY(Change change, mark_node_out(state, nodes, facts));
  for (const NodeId each : nodes) await_node(change.state, each);
  return change;
}

}  // namespace gabion::metadata::cluster
