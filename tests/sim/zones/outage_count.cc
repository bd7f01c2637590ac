#include "tests/sim/zones/outage_count.h"

#include <algorithm>
#include <functional>

namespace gabion::sim::zones {

OutageCount::OutageCount(const ClusterModel& model)
    : state_(model.state),
      stored_(model.stored),
      groups_(model.groups),
      ring_(ring::Ring::decode(state_.ring()).value()),
      node_depth_(static_cast<std::size_t>(state_.nodes(0).domain_size()) + 1) {
  for (const ring::Drive& drive : ring_.drives()) {
    node_of_.push_back(NodeId{std::ranges::find(state_.drives(), drive.id.raw(), &metadata::DriveInfo::id)->node()});
  }
}

bool OutageCount::is_out(NodeId node) const {
  return std::ranges::find(state_.nodes(), static_cast<std::uint32_t>(node), &metadata::NodeInfo::id)->out();
}

std::vector<std::string> OutageCount::path(NodeId node, std::size_t depth) const {
  const auto info = std::ranges::find(state_.nodes(), static_cast<std::uint32_t>(node), &metadata::NodeInfo::id);
  std::vector<std::string> names(info->domain().begin(), info->domain().end());
  names.push_back(to_string(node));
  names.resize(depth);
  return names;
}

std::vector<std::set<NodeId>> OutageCount::domains(std::size_t depth) const {
  std::map<std::vector<std::string>, std::set<NodeId>> by_path;
  for (const metadata::NodeInfo& node : state_.nodes()) by_path[path(NodeId{node.id()}, depth)].insert(NodeId{node.id()});
  std::vector<std::set<NodeId>> out;
  out.reserve(by_path.size());
  for (const auto& [names, nodes] : by_path) out.push_back(nodes);
  return out;
}

std::size_t OutageCount::metadata_domains(std::size_t depth) const {
  std::set<std::vector<std::string>> paths;
  for (const metadata::NodeInfo& node : state_.nodes()) {
    if (node.metadata()) paths.insert(path(NodeId{node.id()}, depth));
  }
  return paths.size();
}

// Every node of the model has drives.
std::size_t OutageCount::rule_depth() const {
  std::size_t depth = 1;
  while (depth < node_depth_ && metadata_domains(depth) < 3) ++depth;
  return depth;
}

bool OutageCount::is_readable(erasure::Profile code, const std::set<NodeId>& down) const {
  std::vector<bool> is_up;
  is_up.reserve(node_of_.size());
  for (const NodeId node : node_of_) is_up.push_back(!down.contains(node));
  const auto works = [&](ring::DriveIndex drive) { return is_up[drive]; };
  for (std::uint32_t partition = 0; partition < ring_.partitions(); ++partition) {
    const auto row = ring_.row(partition, code.total());
    if (std::ranges::count_if(row, works) < code.data || std::ranges::none_of(row.first(code.parity + 1), works)) return false;
  }
  return true;
}

bool OutageCount::is_readable(const std::set<NodeId>& down) const {
  return std::ranges::all_of(stored_, [&](erasure::Profile code) { return is_readable(code, down); });
}

bool OutageCount::has_quorum(const std::set<NodeId>& down) const {
  return std::ranges::all_of(groups_, [&](const auto& group) {
    int margin = 0;
    for (const metadata::raft::Member& member : group.second) {
      if (member.role == metadata::raft::MemberRole::voter) margin += down.contains(member.node) || is_out(member.node) ? -1 : 1;
    }
    return margin > 0;
  });
}

int OutageCount::data_failures(std::size_t depth) const {
  const std::vector<std::set<NodeId>> all = domains(depth);
  std::vector<std::size_t> domain_of;
  domain_of.reserve(node_of_.size());
  for (const NodeId node : node_of_) {
    const auto own = std::ranges::find_if(all, [node](const std::set<NodeId>& nodes) { return nodes.contains(node); });
    domain_of.push_back(static_cast<std::size_t>(own - all.begin()));
  }
  int fewest = static_cast<int>(all.size());
  for (const erasure::Profile code : stored_) {
    for (std::uint32_t partition = 0; partition < ring_.partitions(); ++partition) {
      std::vector<unsigned> shards(all.size());
      for (const ring::DriveIndex drive : ring_.row(partition, code.total())) ++shards[domain_of[drive]];
      std::ranges::sort(shards, std::greater<>());
      int failures = 0;
      for (unsigned lost = shards[0]; lost <= code.parity;) lost += shards[static_cast<std::size_t>(++failures)];
      fewest = std::min(fewest, failures);
    }
  }
  return fewest;
}

bool OutageCount::could_survive(erasure::Profile code, std::size_t depth) const {
  std::ptrdiff_t places = 0;
  for (const std::set<NodeId>& nodes : domains(depth)) {
    const auto is_inside = [&](NodeId node) { return nodes.contains(node); };
    places += std::min<std::ptrdiff_t>(std::ranges::count_if(node_of_, is_inside), code.parity);
  }
  return places >= code.total();
}

}  // namespace gabion::sim::zones
