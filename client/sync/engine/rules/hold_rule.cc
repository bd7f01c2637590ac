#include "client/sync/engine/rules/hold_rule.h"
#include "client/sync/engine/rules/restore_rule.h"
#include "common/planted_bugs.h"

namespace gabion::sync {

bool can_be_left_behind(const Item& item, Flow flow) {
  return (flow == Flow::both || flow == Flow::download || item.kind == Kind::folder) && !planted(Bug::sync_ignore_moved_away);
}

// The feed gives the hold to every entry whose node leaves, before the planner finds out whether it has work.
bool is_withheld(const Item& item) { return item.local->hold != Hold::none && !(item.synced && has_left(item.local->hold)); }

void release_below(Tree& tree, Key top) {
  const auto release = [&](const Item& before) {
    if (before.kind == Kind::other || !is_withheld(before)) return;
    Item item = before;
    if (is_lost_node(item)) item.sent.clear();  // it becomes a new node, as its id may be in use out of sight
    if (std::exchange(item.local->hold, Hold::none) == Hold::left_out) release_left_out(tree, item);
    tree.save(std::move(item));
  };
  tree.for_below(Side::local, top, release);
  if (const ItemPtr item = tree.get(top)) release(*item);
}

}  // namespace gabion::sync
