#include "client/sync/engine/move_rule.h"

#include <algorithm>

#include "client/sync/engine/carried_work.h"

namespace gabion::sync {

bool has_unsent_parent(const Item& item) {
  if (!item.synced || !item.remote || !item.local || item.synced->place.parent == 0) return false;
  const Key parent = item.local->place.parent;
  return parent != item.synced->place.parent && parent != item.remote->place.parent;
}

bool is_move_contested(const Item& item) { return has_unsent_parent(item) && item.remote->place != item.synced->place; }

bool upload_awaits_move(const Tree& tree, const Item& file) {
  const auto folders = tree.ancestors(Side::local, file).value_or(std::vector<ItemPtr>());
  return has_unsent_parent(file) || std::ranges::any_of(folders, [](const ItemPtr& each) { return has_unsent_parent(*each); });
}

bool move_awaits_move(const Tree& tree, const Item& item) {
  const auto folders = tree.ancestors(Side::local, item).value_or(std::vector<ItemPtr>());
  return std::ranges::any_of(folders, [&](const ItemPtr& folder) {
    // If one contains the other on the server, the folder's move may be waiting for this one.
    return has_unsent_parent(*folder) && !tree.is_within(Side::remote, item.key, folder->key) &&
           !tree.is_within(Side::remote, folder->key, item.key);
  });
}

bool has_unsent_contents(const Tree& tree, const Item& folder) {
  bool found = false;
  tree.for_below(Side::local, folder.key, [&](const Item& item) {
    found = found || is_unsent_file(item) || (has_unsent_parent(item) && !tree.is_within(Side::remote, item.key, folder.key));
  });
  return found;
}

}  // namespace gabion::sync
