#include "client/sync/engine/observe/undone_scope.h"

#include <algorithm>
#include <utility>

#include "common/text.h"

namespace gabion::sync {
namespace {

// Followed by the item's key. It is longer than a node's id, which can be any 16 bytes.
constexpr std::string_view kNoNode = "item without a node ";

std::string id_in_scope(const Item& item) { return item.id.empty() ? std::string(kNoNode) + std::to_string(item.key) : item.id; }

// What the node's children have as their parent; 0 if the tree lacks it.
Key key_as_parent(const Tree& tree, const std::string& id) {
  if (id == tree.top_id()) return kRoot;
  if (id == kRootId) return kOutside;
  if (id.starts_with(kNoNode)) return static_cast<Key>(parse_u64(id.substr(kNoNode.size())).value_or(0));
  const ItemPtr item = tree.store().with_id(id);
  return item ? item->key : 0;
}

}  // namespace

void UndoneScope::add_place(const RemoteNode& node) {
  if (!node.parent.empty()) added_[node.parent].emplace(node.id, node.name, node.kind);
}

void UndoneScope::add_place(const Tree& tree, const Item& item, const Place& place) {
  const ItemPtr folder = tree.get(place.parent);
  if (!folder && place.parent != kRoot) return;
  added_[place.parent == kRoot ? tree.top_id() : id_in_scope(*folder)].emplace(id_in_scope(item), place.name, item.kind);
}

bool UndoneScope::covers(const Item& item) const { return covers(id_in_scope(item)); }

UndoneScope::Children UndoneScope::children_of(const Tree& tree, const std::string& id) const {
  const auto added = added_.find(id);
  Children children = added == added_.end() ? Children() : added->second;
  const Key key = key_as_parent(tree, id);
  if (key == 0) return children;
  for (const Side side : {Side::local, Side::remote}) {
    tree.store().for_children(side, key, [&](const ItemPtr& child) {
      children.emplace(id_in_scope(*child), place_on(side, *child).name, child->kind);
      return true;
    });
  }
  return children;
}

// Places from different times can form cycles.
void UndoneScope::resolve(const Tree& tree, const std::vector<std::string>& prefixes) {
  std::set<std::pair<std::string, std::string>> above;  // path and id; a path sorts before those below it
  if (!prefixes.empty()) above.emplace("", kRootId);
  while (!above.empty()) {
    const auto folder = above.extract(above.begin());
    for (const auto& [id, name, kind] : children_of(tree, folder.value().second)) {
      const std::string path = folder.value().first + name + (kind == Kind::folder ? "/" : "");
      const auto contains = [&](const std::string& prefix) { return path.starts_with(prefix) || path + "//" == prefix; };
      const auto is_below = [&](const std::string& prefix) { return prefix.starts_with(path); };
      if (std::ranges::any_of(prefixes, contains)) {
        tops_.push_back(id);
      } else if (kind == Kind::folder && std::ranges::any_of(prefixes, is_below)) {
        above.emplace(path, id);
      }
    }
  }
  while (!tops_.empty()) {
    const auto [top, is_new] = covered_.insert(std::move(tops_.back()));
    tops_.pop_back();
    if (!is_new) continue;
    for (const auto& [id, name, kind] : children_of(tree, *top)) {
      if (kind == Kind::folder) {
        tops_.push_back(id);
      } else {
        covered_.insert(id);
      }
    }
  }
}

}  // namespace gabion::sync
