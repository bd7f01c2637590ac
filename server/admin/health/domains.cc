#include "server/admin/health/domains.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "common/typed.h"
#include "server/admin/abridged_list.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kDomainAddressesMax = 12;

}  // namespace

std::string domain_name(std::span<const std::string> path) { return printable(fmt::format("{}", fmt::join(path, "/"))); }

std::string place_of_node(const NodeView& node) {
  if (node.address.empty()) return {};
  return fmt::format(" ({}{}{})", printable(node.address), node.domain.empty() ? "" : " in ", domain_name(node.domain));
}

std::string WholeDomain::addresses() const {
  std::vector<std::string> named;
  named.reserve(nodes.size());
  for (const NodeView* node : nodes) named.push_back(fmt::format("{} ({})", to_string(node->id), printable(node->address)));
  return abridged_list(named, kDomainAddressesMax);
}

std::vector<WholeDomain> whole_domains(std::span<const NodeView> nodes, const std::function<bool(const NodeView&)>& matches) {
  using Path = std::vector<std::string>;
  std::set<Path> mixed;  // they have a node that does not match
  std::vector<const NodeView*> matching;
  for (const NodeView& node : nodes) {
    if (node.out && !node.awaited) continue;
    if (matches(node)) {
      matching.push_back(&node);
      continue;
    }
    for (Path path = node.domain; !path.empty(); path.pop_back()) mixed.insert(path);
  }
  std::map<Path, std::vector<const NodeView*>> whole;
  for (const NodeView* node : matching) {
    Path path;
    for (const std::string& level : node->domain) {
      path.push_back(level);
      if (mixed.contains(path)) continue;
      whole[path].push_back(node);
      break;
    }
  }
  std::vector<WholeDomain> out;
  out.reserve(whole.size());
  for (auto& [path, members] : whole) out.push_back({domain_name(path), std::move(members)});
  return out;
}

}  // namespace gabion::serve
