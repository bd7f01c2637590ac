// UndoneScope finds the items that a restore or rewind of some paths has covered. It is unknown where an item was at that moment,
// so it counts if any of the places that it and its folders have had puts it under such a path. For the engine's thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

class UndoneScope {
 public:
  // Places besides those on the two sides of the tree.
  void add_place(const RemoteNode& node);
  void add_place(const Tree& tree, const Item& item, const Place& place);
  // The node counts wherever it was, with all that is below it.
  void add_node(const std::string& id) { tops_.push_back(id); }
  // See RestorePoint::prefixes.
  void resolve(const Tree& tree, const std::vector<std::string>& prefixes);

  // After resolve().
  bool covers(const std::string& id) const { return covered_.contains(id); }
  bool covers(const Item& item) const;

 private:
  using Children = std::set<std::tuple<std::string, std::string, Kind>>;  // id, name and kind

  Children children_of(const Tree& tree, const std::string& id) const;

  std::map<std::string, Children> added_;  // by the folder's id
  std::vector<std::string> tops_;
  std::set<std::string> covered_;
};

}  // namespace gabion::sync
