#include "metadata/cluster/placement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "metadata/cluster/members.h"
#include "metadata/cluster/range_policy.h"
#include "metadata/cluster/splits.h"

namespace gabion::metadata::cluster {
namespace {

using Nodes = std::vector<NodeId>;

// A move must narrow the gap between two nodes by this much more than it could widen it again, or noise would move groups back.
constexpr double kMoveMargin = 0.5;

bool includes(const Nodes& nodes, NodeId node) { return std::ranges::count(nodes, node) != 0; }

Nodes voters_in(const GroupReport& report) {
  Nodes out;
  for (const GroupReport::Member& member : report.members()) {
    if (member.role() == GroupReport::VOTER) out.push_back(NodeId{member.node()});
  }
  std::ranges::sort(out);
  return out;
}

std::string nodes_text(const Nodes& nodes) {
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const NodeId node : nodes) names.push_back(to_string(node));
  return fmt::format("{}", fmt::join(names, ","));
}

void set_members(RangeInfo& range, Nodes members) {
  std::ranges::sort(members);
  range.clear_members();
  for (const NodeId node : members) range.add_members(static_cast<std::uint32_t>(node));
  range.clear_settled_index();
  range.clear_settled_term();
}

Nodes replaced(Nodes members, NodeId from, NodeId to) {
  std::ranges::replace(members, from, to);
  return members;
}

class RangePlanner {
 public:
  RangePlanner(ClusterState& state, const PlacementFacts& facts) : state_(state), facts_(facts), policy_(policy_in_force(state)) {
    for (const NodeInfo& node : state.nodes()) {
      if (!node.metadata() || node.draining() || node.out()) continue;
      hosts_[NodeId{node.id()}].domain.assign(node.domain().begin(), node.domain().end());
    }
    if (state.ranges().empty()) count(kRootGroup, nodes_of(RangeInfo()), 1);
    for (const RangeInfo& range : state.ranges()) count(range.group(), nodes_of(range), 1);
  }

  std::vector<std::string> plan() {
    for (RangeInfo& range : *state_.mutable_ranges()) {
      const GroupReport* const report = report_on(range.group());
      // The founders of a child are the members of its parent, and one of them at least must apply the split.
      if (range.group() == kRootGroup || report == nullptr || is_splitting(state_, range.group())) continue;
      keep_members(range, *report);
      note_settled(range, *report);
    }
    if (policy_.automatic() && state_.splits().empty() && !split_one()) move_one();
    return std::move(changes_);
  }

 private:
  // A metadata node that is not leaving.
  struct Host {
    std::vector<std::string> domain;
    int replicas = 0;
    double weight = 0;
    double writes = 0;
  };

  const GroupReport* report_on(GroupId group) const {
    const auto found = facts_.groups.find(group);
    return found == facts_.groups.end() ? nullptr : &found->second;
  }

  Nodes nodes_of(const RangeInfo& range) const {
    const GroupReport* const report = report_on(range.group());
    return range.members().empty() && report != nullptr ? voters_in(*report) : wanted_members(range);
  }

  // 1 for being there, 1 more at the size limit and 2 more at the write limit. A group that is not measured is half full.
  double weight_of(GroupId group) const {
    const GroupReport* const report = report_on(group);
    const auto share = [](std::uint64_t value, std::uint64_t limit) {
      return std::min(static_cast<double>(value) / static_cast<double>(limit), 2.0);
    };
    if (report == nullptr) return 1.5;
    const double size = report->bytes() == 0 ? 0.5 : share(report->bytes(), policy_.split_bytes());
    return 1 + size + 2 * share(report->writes_per_second(), policy_.split_writes_per_second());
  }

  void count(GroupId group, const Nodes& nodes, int sign) {
    const GroupReport* const report = report_on(group);
    for (const NodeId node : nodes) {
      const auto host = hosts_.find(node);
      if (host == hosts_.end()) continue;
      host->second.replicas += sign;
      host->second.weight += sign * weight_of(group);
      if (report != nullptr) host->second.writes += sign * static_cast<double>(report->writes_per_second());
    }
  }

  int crowding(const Nodes& nodes) const {
    std::vector<const std::vector<std::string>*> domains;
    domains.reserve(nodes.size());
    for (const NodeId node : nodes) domains.push_back(&hosts_.at(node).domain);
    return crowding_of(domains);
  }

  bool can_take(NodeId node) const { return facts_.up.contains(node) && !facts_.full.contains(node); }
  bool has_room(NodeId node, const Host& host) const { return can_take(node) && host.replicas < kReplicasMax; }

  // A group that lacks a member gets one even from a node that is at its limit of replicas.
  std::optional<NodeId> best_addition(const Nodes& members, const Nodes& voters) const {
    std::optional<std::tuple<bool, bool, int, double, NodeId>> best;
    for (const auto& [node, host] : hosts_) {
      const bool votes = includes(voters, node);
      if (includes(members, node) || !(votes || can_take(node))) continue;
      Nodes with = members;
      with.push_back(node);
      const std::tuple rank(!votes, host.replicas >= kReplicasMax, crowding(with), host.weight, node);
      if (!best || rank < *best) best = rank;
    }
    return best ? std::optional(std::get<NodeId>(*best)) : std::nullopt;
  }

  void assign(RangeInfo& range, const Nodes& members, std::string_view why) {
    count(range.group(), nodes_of(range), -1);
    set_members(range, members);
    count(range.group(), nodes_of(range), 1);
    const std::string where = members.empty() ? "any nodes" : nodes_text(wanted_members(range));
    changes_.push_back(fmt::format("group {} belongs on {}: {}", range.group(), where, why));
  }

  // While there are only three metadata nodes, or no three can be named, the group's leader picks its members itself.
  void keep_members(RangeInfo& range, const GroupReport& report) {
    const Nodes wanted = wanted_members(range), voters = voters_in(report);
    if (wanted.empty() && metadata_nodes(state_) <= kVotersWanted) return;
    Nodes members = wanted;
    // A move to a node that has gone down is given up.
    std::erase_if(members,
                  [&](NodeId node) { return !hosts_.contains(node) || (facts_.down.contains(node) && !includes(voters, node)); });
    if (members.size() == kVotersWanted) return;
    while (members.size() < kVotersWanted) {
      const auto added = best_addition(members, voters);
      if (!added) break;
      members.push_back(*added);
    }
    if (members.size() == kVotersWanted) {
      assign(range, members, wanted.empty() ? "there are more than three metadata nodes" : "a node is leaving or down");
    } else if (!wanted.empty()) {
      assign(range, {}, "too few metadata nodes are up");
    }
  }

  // A report may be older than the one that was recorded, but the indexes of committed members only grow.
  void note_settled(RangeInfo& range, const GroupReport& report) {
    if (range.members().empty() || report.members_index() <= range.settled_index()) return;
    const Nodes wanted = wanted_members(range);
    if (voters_in(report) != wanted || report.members_size() != range.members_size()) {
      if (range.settled_index() != 0) assign(range, wanted, "its members have changed");
      return;
    }
    range.set_settled_index(report.members_index());
    range.set_settled_term(report.term());
    changes_.push_back(fmt::format("group {} is on {}", range.group(), nodes_text(wanted)));
  }

  // Every replica applies every write, so a split relieves a group's nodes only if one half can then move to a quieter node.
  bool has_quieter_node(const GroupReport& report) const {
    const Nodes voters = voters_in(report);
    double busiest = 0;
    for (const NodeId node : voters) busiest = std::max(busiest, hosts_.contains(node) ? hosts_.at(node).writes : 0);
    return std::ranges::any_of(hosts_, [&](const auto& entry) {
      const auto& [node, host] = entry;
      const double with_half = host.writes + static_cast<double>(report.writes_per_second()) / 2;
      return !includes(voters, node) && has_room(node, host) && with_half < busiest;
    });
  }

  bool are_well(const Nodes& nodes) const {
    return nodes.size() == kVotersWanted &&
           std::ranges::all_of(nodes, [this](NodeId node) { return hosts_.contains(node) && facts_.up.contains(node); });
  }

  bool split_one() {
    for (const KeyRange& range : key_ranges(state_)) {
      const GroupReport* const report = report_on(range.group);
      if (report == nullptr) continue;
      const bool by_size = !report->size_split().empty();
      const std::string& at = by_size ? report->size_split() : report->load_split();
      // The report may be from before an earlier split.
      if (at.size() < sizeof(BucketId) || at <= range.start || (!range.end.empty() && at >= range.end)) continue;
      const RangeInfo* const known = find_range(state_, range.group);
      if (known != nullptr && is_moving(*known)) continue;
      if (!are_well(voters_in(*report)) || (!by_size && !has_quieter_node(*report))) continue;
      const auto split = begin_split(state_, at);
      if (!split) continue;
      changes_.push_back(
          fmt::format("group {} splits off group {}: it is too {}", range.group, split->child(), by_size ? "large" : "busy"));
      return true;
    }
    return false;
  }

  // The move that parts failure domains most; else the one that lowers the sum of the squares of the nodes' weights most.
  void move_one() {
    const auto is_open = [this](const RangeInfo& range) { return is_moving(range) || report_on(range.group()) == nullptr; };
    if (std::ranges::any_of(state_.ranges(), is_open)) return;
    std::pair<int, double> best{0, 0};
    RangeInfo* moved = nullptr;
    Nodes after;
    for (RangeInfo& range : *state_.mutable_ranges()) {
      const Nodes members = wanted_members(range);
      // One that is not measured may still be removing the rows of a split, which are not worth copying.
      if (!are_well(members) || report_on(range.group())->bytes() == 0) continue;
      const double weight = weight_of(range.group());
      const int crowded = crowding(members);
      for (const NodeId from : members) {
        const double source = hosts_.at(from).weight;
        for (const auto& [to, host] : hosts_) {
          const double gain = weight * (source - host.weight - weight - kMoveMargin);
          if ((crowded == 0 && gain <= 0) || includes(members, to) || !has_room(to, host)) continue;
          Nodes next = replaced(members, from, to);
          const std::pair rank(crowded - crowding(next), gain);
          if (rank <= best) continue;
          best = rank;
          moved = &range;
          after = std::move(next);
        }
      }
    }
    if (moved != nullptr) assign(*moved, after, best.first > 0 ? "that spans more failure domains" : "that evens out the load");
  }

  ClusterState& state_;
  const PlacementFacts& facts_;
  const RangePolicy policy_;
  std::map<NodeId, Host> hosts_;
  std::vector<std::string> changes_;
};

Result<void> check_target(const ClusterState& state, const PlacementFacts& facts, NodeId to) {
  const auto node = std::ranges::find(state.nodes(), static_cast<std::uint32_t>(to), &NodeInfo::id);
  const std::string name = to_string(to);
  if (node == state.nodes().end()) return Error(Errc::not_found, "there is no node " + name);
  if (!node->metadata()) return Error(Errc::denied, name + " does not have the metadata role");
  if (node->draining() || node->out()) return Error(Errc::denied, name + " is leaving the cluster");
  if (!facts.up.contains(to)) return Error(Errc::denied, name + " is not up, or has damaged metadata; see: gabion admin health");
  if (facts.full.contains(to)) return Error(Errc::denied, name + " has a full metadata drive; free some space first");
  if (replicas_on(state, to) < kReplicasMax) return {};
  return Error(Errc::denied, fmt::format("{} already holds the maximum of {} groups", name, kReplicasMax));
}

}  // namespace

PlacementFacts placement_facts(const std::vector<NodeStatus>& nodes) {
  constexpr Duration kDownAfter = std::chrono::seconds(10);
  PlacementFacts facts;
  for (const NodeStatus& node : nodes) {
    if (!node.up && node.down_for >= kDownAfter) facts.down.insert(node.node);
    if (!node.up) continue;
    (lacks_sound_copy(node.last) ? facts.down : facts.up).insert(node.node);
    if (node.last.full_metadata_drives_size() != 0) facts.full.insert(node.node);
    for (const GroupReport& report : node.last.groups()) {
      GroupReport& newest = facts.groups[report.group()];
      if (report.term() >= newest.term()) newest = report;
    }
  }
  return facts;
}

std::vector<std::string> plan_ranges(ClusterState& state, const PlacementFacts& facts) {
  return RangePlanner(state, facts).plan();
}

Result<void> begin_move(ClusterState& state, const PlacementFacts& facts, const ReplicaMove& move) {
  if (move.group == kRootGroup) {
    return Error(Errc::denied, "group 0 chooses its own voters; to take it off a node, drain that node");
  }
  const auto range = std::ranges::find(*state.mutable_ranges(), move.group, &RangeInfo::group);
  if (range == state.mutable_ranges()->end()) {
    return Error(Errc::not_found, fmt::format("there is no group {}; see: gabion admin range ls", move.group));
  }
  const auto report = facts.groups.find(move.group);
  const Nodes voters = report == facts.groups.end() ? Nodes() : voters_in(report->second);
  Nodes members = range->members().empty() ? voters : wanted_members(*range);
  const bool moves = is_moving(*range) && members != voters;
  if (moves || is_splitting(state, move.group)) {
    return Error(Errc::conflict, fmt::format("group {} is being {} now; wait until that is done: gabion admin range ls",
                                             move.group, moves ? "moved" : "split"));
  }
  if (members.size() != kVotersWanted) {
    return Error(Errc::denied, fmt::format("only a group with three voters can move, and group {} reports {}; see: gabion admin "
                                           "raft status",
                                           move.group, members.size()));
  }
  const bool has_from = includes(members, move.from);
  if (!has_from || includes(members, move.to)) {
    return Error(Errc::denied,
                 fmt::format("{} is {} a member of group {}, whose members are {}", to_string(has_from ? move.to : move.from),
                             has_from ? "already" : "not", move.group, nodes_text(members)));
  }
  TRY_OK(check_target(state, facts, move.to));
  set_members(*range, replaced(std::move(members), move.from, move.to));
  return {};
}

}  // namespace gabion::metadata::cluster
