#include "client/sync/engine/rules/hold_rule.h"
#include "client/sync/engine/rules/restore_rule.h"
#include "common/planted_bugs.h"

namespace gabion::sync {

bool can_be_left_behind(const Item& item, Flow flow) {
  return (flow == Flow::both || flow == Flow::download || item.kind == Kind::folder) && !planted(Bug::sync_ignore_moved_away);
}

// The feed gives the hold to every entry whose node leaves, before the planner finds out whether it has work.
bool is_withheld(const Item& item) { return item.local->hold != Hold::none && !(item.synced && has_left(item.local->hold)); }

void reclaim_if_back(Tree& tree, const Item& node) {
  const std::optional<std::string> path = tree.path(Side::remote, node);
  const ItemPtr file = path && node.kind == Kind::file && node.sent.empty() ? tree.find(Side::local, *path) : nullptr;
  if (!file || file->kind != Kind::file || !file->synced || file->local->hold != Hold::moved_away || is_left_out(*file)) return;
  const Remote& remote = *node.remote;
  if (remote.digest.empty() ? remote.attributes != file->synced->remote_attributes : remote.digest != file->synced->digest)
    return;
  for (const ItemPtr& above : tree.ancestors(Side::local, *file).value_or(std::vector<ItemPtr>())) {
    Item folder = *above;
    if (std::exchange(folder.local->hold, Hold::none) == Hold::moved_away) tree.save(std::move(folder));
  }
  Item back = node;
  back.synced = file->synced;
  back.synced->place = remote.place;
  back.synced->content.clear();
  tree.transfer_local(*file, std::move(back));
}

void end_hold(Tree& tree, const Item& held) {
  if (held.kind == Kind::other || !is_withheld(held)) return;
  Item item = held;
  if (is_lost_node(item)) item.sent.clear();  // it becomes a new node, as its id may be in use out of sight
  if (std::exchange(item.local->hold, Hold::none) == Hold::left_out) release_left_out(tree, item);
  tree.save(std::move(item));
}

void release_below(Tree& tree, Key top) {
  tree.for_below(Side::local, top, [&](const Item& item) { end_hold(tree, item); });
  if (const ItemPtr item = tree.get(top)) end_hold(tree, *item);
}

}  // namespace gabion::sync
