#include "client/sync/engine/move_rule.h"

#include <algorithm>
#include <set>

#include "client/sync/engine/carried_work.h"
#include "client/sync/engine/deletion_rule.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

std::string allowance_setting(const Item& folder) { return "may_carry " + std::to_string(folder.key); }

std::string moved_over_setting(const Item& file) { return "moved_over " + std::to_string(file.key); }

bool is_move_undecided(const Tree& tree, const Item& folder) {
  return folder.kind == Kind::folder && has_two_parents(folder) && has_unsent_move(folder) && !is_move_contested(folder) &&
         tree.store().setting(allowance_setting(folder)) != folder.remote->revision;
}

bool is_changed_on_server(const Item& item) {
  if (!item.synced || !item.remote) return false;
  return item.remote->place != item.synced->place || (item.kind == Kind::file && is_edited(Side::remote, item));
}

bool was_removed_from(const Tree& tree, const Item& item, Key folder) {
  return tree.is_within(Side::remote, item.synced->place.parent, folder) && !tree.is_within(Side::local, item.key, folder);
}

bool is_moved_by_user(const Item& item) {
  if (!item.synced || !item.local || !item.remote || item.synced->place.parent == 0) return false;
  const Place &place = item.local->place, &base = item.synced->place;
  if (item.kind == Kind::folder) return place != base && place != item.remote->place;
  return has_two_parents(item) && place.parent != base.parent;
}

}  // namespace

bool pushes_move(const Item& item) {
  return item.synced && item.remote && item.local && item.remote->place == item.synced->place &&
         item.local->place != item.remote->place;
}

bool has_unsent_move(const Item& item) { return item.is_moved_by_restore || is_moved_by_user(item); }

bool is_move_contested(const Item& item) { return has_unsent_move(item) && item.remote->place != item.synced->place; }

bool is_in_contested_folder(const Tree& tree, const Item& item) {
  const auto folders = tree.ancestors(Side::local, item).value_or(std::vector<ItemPtr>());
  return std::ranges::any_of(folders, [](const ItemPtr& each) { return is_moved_by_user(*each) && is_move_contested(*each); });
}

bool leaves_moved_folder(const Tree& tree, const Item& item) {
  if (!has_two_parents(item) || item.synced->place.parent == 0 || has_unsent_move(item)) return false;
  const auto folders = tree.ancestors(Side::local, item).value_or(std::vector<ItemPtr>());
  return std::ranges::any_of(folders, [&](const ItemPtr& folder) {
    return is_displaced(Side::local, *folder) && !tree.is_within(Side::remote, item.key, folder->key);
  });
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
  return (folder && folder->local && folder->local->is_refused) || closes_cycle(tree, item);
}

bool is_overruled_move(const Tree& tree, const Item& file) {
  if (file.kind != Kind::file || !is_displaced(Side::local, file)) return false;
  if (!file.remote) return file.local->is_moved_away;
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

bool has_unsent_contents(const Tree& tree, const Item& folder) {
  bool found = false;
  tree.for_below(Side::local, folder.key, [&](const Item& item) {
    found = found || is_unsent_file(item) || (is_moved_by_user(item) && !tree.is_within(Side::remote, item.key, folder.key));
  });
  return found;
}

bool carries_removed_item(const Tree& tree, const Item& folder) {
  if (!is_move_undecided(tree, folder)) return false;
  bool found = false;
  tree.for_below(Side::remote, folder.key, [&](const Item& item) {
    found = found || (is_changed_on_server(item) && was_removed_from(tree, item, folder.key));
  });
  return found;
}

bool blocks_move(const Tree& tree, const Item& item) {
  if (!is_changed_on_server(item)) return false;
  const auto folders = tree.ancestors(Side::remote, item).value_or(std::vector<ItemPtr>());
  return std::ranges::any_of(folders, [&](const ItemPtr& folder) {
    return is_move_undecided(tree, *folder) && was_removed_from(tree, item, folder->key);
  });
}

void allow_move(Tree& tree, const Item& item) {
  const bool follows = item.kind == Kind::folder && (is_move_contested(item) || closes_cycle(tree, item));
  if (!follows && !carries_removed_item(tree, item)) return;
  Item folder = item;
  folder.is_moved_by_restore = false;
  if (follows) folder.synced->place = Place();
  if (!follows) tree.store().set(allowance_setting(folder), folder.remote->revision);
  tree.save(std::move(folder));
}

bool has_unseen_parent(const Tree& tree, const Item& item) {
  if (tree.shown_path(item).find(".git/") != std::string::npos) return false;  // it shares the fate of its repository
  const auto is_elsewhere = [](const Item& each) {
    if (!each.synced || !each.remote || !each.local) return false;
    return each.remote->place.parent != each.synced->place.parent && each.remote->place.parent != each.local->place.parent;
  };
  const auto folders = tree.ancestors(Side::local, item).value_or(std::vector<ItemPtr>());
  return is_elsewhere(item) || std::ranges::any_of(folders, [&](const ItemPtr& folder) { return is_elsewhere(*folder); });
}

bool is_leftover(const Tree& tree, Key key) {
  for (std::set<Key> visited; visited.insert(key).second;) {
    const ItemPtr item = tree.get(key);
    if (!item || !item->local) break;
    if (item->local->is_moved_away) return true;
    key = item->local->place.parent == kMissing ? item->local->former_parent : item->local->place.parent;
  }
  return false;
}

void note_moved_over(Tree& tree, const Item& file) {
  tree.store().set(moved_over_setting(file), std::to_string(file.local->stamp.identity.inode));
}

bool awaits_upload_of_bytes(const Tree& tree, const Item& file) {
  const auto inode = parse_u64(tree.store().setting(moved_over_setting(file)));
  return inode && std::ranges::any_of(tree.store().with_inode(*inode), [&](const ItemPtr& heir) {
           if (!is_unsent_file(*heir) || heir->local->is_refused || upload_awaits_move(tree, *heir)) return false;
           if (heir->synced) return true;
           // As a new file it may itself be waiting for a name that a deletion frees.
           const ItemPtr folder = tree.get(heir->local->place.parent), occupant = tree.at(Side::remote, heir->local->place);
           return folder && folder->synced && (!occupant || !occupant->synced);
         });
}

}  // namespace gabion::sync
