#include "metadata/cluster/survival.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <set>

#include "common/text.h"
#include "metadata/cluster/layout.h"
#include "metadata/cluster/members.h"

namespace gabion::metadata::cluster {
namespace {

using DomainPath = std::vector<std::string>;

constexpr std::array<std::string_view, 6> kLevelWords = {"region", "zone", "site", "room", "row", "rack"};

int common_levels(const ClusterState& state) {
  int levels = state.nodes().empty() ? 0 : state.nodes(0).domain_size();
  for (const NodeInfo& node : state.nodes()) levels = std::min(levels, node.domain_size());
  return std::min<int>(levels, ring::kHeightsMax - ring::kDomainHeight);
}

ring::Height widest_height(const ClusterState& state) {
  return ring::kNodeHeight + static_cast<ring::Height>(common_levels(state));
}

// The state counts the levels of domains from the widest, so that a level that is added later cannot lower the rule.
ring::Height counted_from_other_end(const ClusterState& state, ring::Height height) {
  if (height < ring::kDomainHeight) return height;
  const ring::Height widest = widest_height(state);
  return std::min(widest, widest + ring::kDomainHeight - std::min(height, widest));
}

DomainPath domain_at(const ClusterState& state, const NodeInfo& node, ring::Height height) {
  DomainPath path = path_of(state, node);
  path.resize(path.size() - std::min<std::size_t>(path.size(), height - ring::kNodeHeight));
  return path;
}

ring::Height default_rule(const ClusterState& state) {
  std::set<std::uint32_t> with_data;
  for (const DriveInfo& drive : state.drives()) {
    if (!drive.draining() && !drive.metadata_only()) with_data.insert(drive.node());
  }
  for (ring::Height height = widest_height(state);; --height) {
    std::set<DomainPath> data, metadata;
    for (const NodeInfo& node : state.nodes()) {
      if (!node.draining() && with_data.contains(node.id())) data.insert(domain_at(state, node, height));
      if (!node.draining() && node.metadata()) metadata.insert(domain_at(state, node, height));
    }
    if (height == ring::kNodeHeight) return data.size() > 1 ? ring::kNodeHeight : ring::kDriveHeight;
    std::erase_if(data, [&](const DomainPath& domain) { return !metadata.contains(domain); });
    if (data.size() >= kDomainsForQuorum) return height;
  }
}

std::string level_word(const ClusterState& state, int level) {
  const auto is_named = [&](std::string_view word, int at) {
    return std::ranges::all_of(state.nodes(), [&](const NodeInfo& node) { return to_lower(node.domain(at)).starts_with(word); });
  };
  for (const std::string_view word : kLevelWords) {
    int named = 0;
    for (int other = 0; other < common_levels(state); ++other) named += is_named(word, other) ? 1 : 0;
    if (named == 1 && is_named(word, level)) return std::string(word);
  }
  return fmt::format("level-{}", level + 1);
}

}  // namespace

ring::Height rule_of(const ClusterState& state) {
  return state.has_survives() ? counted_from_other_end(state, state.survives()) : default_rule(state);
}

void store_rule(ClusterState& state, std::optional<ring::Height> rule) {
  state.clear_survives();
  if (rule) state.set_survives(counted_from_other_end(state, *rule));
}

ring::Height rule_for_codes(const ClusterState& state) {
  return state.codes_held() ? std::min(rule_of(state), ring::kNodeHeight) : rule_of(state);
}

std::vector<std::string> path_of(const ClusterState& state, const NodeInfo& node) {
  DomainPath path(node.domain().begin(), node.domain().begin() + common_levels(state));
  path.push_back(to_string(NodeId{node.id()}));
  return path;
}

std::vector<std::size_t> drives_by_domain(const ClusterState& state, ring::Height height, const DriveFilter& is_counted) {
  std::map<std::uint32_t, std::size_t> by_node;
  std::size_t all = 0;
  for (const DriveInfo& drive : state.drives()) {
    if (is_counted ? !is_counted(drive) : !in_use(state, drive)) continue;
    ++by_node[drive.node()];
    ++all;
  }
  std::vector<std::size_t> out;
  if (height == ring::kDriveHeight) {
    out.assign(all, 1);
    return out;
  }
  std::map<DomainPath, std::size_t> by_domain;
  for (const NodeInfo& node : state.nodes()) {
    if (by_node.contains(node.id())) by_domain[domain_at(state, node, height)] += by_node[node.id()];
  }
  out.reserve(by_domain.size());
  for (const auto& [domain, count] : by_domain) out.push_back(count);
  return out;
}

bool can_survive(const std::vector<std::size_t>& domains, erasure::Profile code) {
  const auto most = erasure::most_in_one(domains, code.total());
  return most && *most <= code.parity;
}

ring::Tolerance quorum_forecast(const ClusterState& state) {
  std::vector<ring::Drive> nodes;
  std::vector<NodeId> ids;
  for (const NodeInfo& node : state.nodes()) {
    if (!node.metadata() || node.draining() || node.out()) continue;
    nodes.push_back({.id = {}, .domain = path_of(state, node)});
    ids.push_back(NodeId{node.id()});
  }
  std::vector<int> copies;  // on each voter
  std::vector<ring::DriveIndex> voters;
  std::vector<const DomainPath*> paths;
  while (voters.size() < std::min(nodes.size(), nodes.size() < kVotersWanted ? 1 : kVotersWanted)) {
    std::optional<std::pair<int, ring::DriveIndex>> best;
    for (std::size_t node = 0; node < nodes.size(); ++node) {
      if (std::ranges::count(voters, node) != 0) continue;
      paths.push_back(&nodes[node].domain);
      const std::pair rank(crowding_of(paths), static_cast<ring::DriveIndex>(node));
      if (!best || rank < *best) best = rank;
      paths.pop_back();
    }
    voters.push_back(best->second);
    copies.push_back(static_cast<int>(metadata_copies_for(state, ids[best->second])));
    paths.push_back(&nodes[best->second].domain);
  }
  ring::Tolerance out = ring::Domains(nodes).survived(voters, static_cast<unsigned>(voters.size() / 2 + 1));
  std::ranges::sort(copies);
  copies.resize((copies.size() + 1) / 2);  // without these voters, there is no quorum
  out.drives = std::accumulate(copies.begin(), copies.end(), 0) - 1;
  return out;
}

std::string Levels::word(ring::Height height) const {
  if (height < ring::kDomainHeight) return height == ring::kNodeHeight ? "node" : "drive";
  return words.at(height - ring::kDomainHeight);
}

std::string Levels::noun(ring::Height height) const {
  const bool is_named = height < ring::kDomainHeight || std::ranges::count(kLevelWords, word(height)) != 0;
  return is_named ? word(height) : word(height) + " domain";
}

Levels levels_of(const ClusterState& state) {
  Levels out{rule_of(state), !state.has_survives(), state.codes_held()};
  for (int level = common_levels(state); level-- > 0;) out.words.push_back(level_word(state, level));
  return out;
}

Result<ring::Height> parse_rule(const ClusterState& state, std::string_view text) {
  const Levels levels = levels_of(state);
  const std::string typed = to_lower(trim(text));
  std::vector<std::string> words;
  for (ring::Height height = 0, widest = widest_height(state); height <= widest; ++height) {
    const std::string number = std::to_string(widest - height + 1);
    const bool is_numbered = height >= ring::kDomainHeight && (typed == number || typed == "level-" + number);
    if (is_numbered || typed == words.emplace_back(levels.word(height))) return height;
  }
  return Error(Errc::invalid,
               fmt::format("'{}' is not a level of this cluster: use {} or auto{}", text.substr(0, 64), fmt::join(words, ", "),
                           levels.words.empty() ? ". For zones or racks, set cluster.domain on every node" : ""));
}

}  // namespace gabion::metadata::cluster
