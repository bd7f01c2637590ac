#include "client/sync/engine/rules/move_rule.h"

#include <algorithm>
#include <set>

#include "client/sync/engine/rules/deletion_rule.h"

namespace gabion::sync {

bool pushes_move(const Item& item) {
  return item.synced && item.remote && item.local && item.remote->place == item.synced->place &&
         item.local->place != item.remote->place;
}

bool has_unsent_move(const Item& item) {
  if (item.remote && item.local && item.local->hold == Hold::earlier) return true;
  return pushes_move(item) && (item.kind == Kind::folder || has_two_parents(item));
}

bool closes_cycle(const Tree& tree, const Item& folder) {
  if (folder.kind != Kind::folder || !pushes_move(folder) || !has_two_parents(folder)) return false;
  Key key = folder.local->place.parent;
  for (std::set<Key> visited; key != folder.key && visited.insert(key).second;) {
    const ItemPtr above = tree.get(key);
    if (!above || (!above->local && !above->remote)) break;
    key = place_on(!above->remote || pushes_move(*above) ? Side::local : Side::remote, *above).parent;
  }
  return key == folder.key;
}

bool is_move_blocked(const Tree& tree, const Item& item) {
  const ItemPtr folder = pushes_move(item) ? tree.get(item.local->place.parent) : nullptr;
  return (folder && folder->local && folder->local->hold != Hold::none) || closes_cycle(tree, item);
}

bool is_overruled_move(const Tree& tree, const Item& file) {
  if (file.kind != Kind::file || !is_displaced(Side::local, file)) return false;
  if (!file.remote) return has_left(file.local->hold);
  return is_displaced(Side::remote, file) || tree.locate(Side::remote, file).state != Location::State::included;
}

bool upload_awaits_move(const Tree& tree, const Item& file) {
  const auto folders = tree.ancestors(Side::local, file).value_or(std::vector<ItemPtr>());
  return has_unsent_move(file) || std::ranges::any_of(folders, [](const ItemPtr& each) { return has_unsent_move(*each); });
}

bool move_awaits_move(const Tree& tree, const Item& item) {
  const auto folders = tree.ancestors(Side::local, item).value_or(std::vector<ItemPtr>());
  return std::ranges::any_of(folders, [&](const ItemPtr& folder) {
    // If it contains the folder on the server, the folder's move may be waiting for this one.
    return has_unsent_move(*folder) && !tree.is_within(Side::remote, folder->key, item.key);
  });
}

bool awaits_upload_of_bytes(const Tree& tree, const Item& file) {
  if (!file.gone) return false;
  const Identity& identity = file.gone->stamp.identity;
  return identity.inode != 0 && std::ranges::any_of(tree.store().with_inode(identity.inode), [&](const ItemPtr& heir) {
           if (heir->local->stamp.identity != identity) return false;
           if (!is_unsent_file(*heir) || heir->local->hold != Hold::none || upload_awaits_move(tree, *heir)) return false;
           if (heir->synced) return true;
           // As a new file it may itself be waiting for a name that a deletion frees.
           const ItemPtr folder = tree.get(heir->local->place.parent), occupant = tree.at(Side::remote, heir->local->place);
           return folder && folder->synced && (!occupant || !occupant->synced);
         });
}

}  // namespace gabion::sync
