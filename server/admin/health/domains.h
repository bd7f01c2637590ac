// Finds the failure domains whose nodes are all in one state, such as off. Pure.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "server/admin/cluster_view.h"

namespace gabion::serve {

// It does not run, and no operator has given it up.
inline bool is_off(const NodeView& node) { return !node.up && (!node.out || node.awaited); }

std::string domain_name(std::span<const std::string> path);  // "zone-a/rack-7"; safe on a terminal
std::string place_of_node(const NodeView& node);             // " (10.0.0.2:9002 in zone-a)", to follow its name

struct WholeDomain {
  std::string name;
  std::vector<const NodeView*> nodes;
  std::string addresses() const;  // "n2 (10.0.0.2:9002), n5 (10.0.0.5:9002)"
};

// The widest domains all of whose nodes match, leaving aside those that an operator has given up. They point into `nodes`.
std::vector<WholeDomain> whole_domains(std::span<const NodeView> nodes, const std::function<bool(const NodeView&)>& matches);

}  // namespace gabion::serve
