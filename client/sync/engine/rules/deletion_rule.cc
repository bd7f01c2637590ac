#include "client/sync/engine/rules/deletion_rule.h"

#include <algorithm>

#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

Side opposite(Side side) { return side == Side::local ? Side::remote : Side::local; }

// Cancels the other side's deletion. What a restore has left out comes back only if the user asks for it.
void spare_item(Side keeping, Item& item) {
  if (!has_side(opposite(keeping), item) && !is_left_out(item)) item.synced.reset();
}

// The folder itself, or its ".git"; null if it is no repository.
ItemPtr repository_in(const Tree& tree, Side side, const ItemPtr& folder) {
  return place_on(side, *folder).name.ends_with(".git") ? folder : tree.at(side, {folder->key, ".git"});
}

// Whether it is part of a git repository that both sides still have. Git deletes references and files as part of a change, and
// one that came back would undo that change. An object that comes back does no harm.
bool is_repository_state(const Tree& tree, Side keeping, const Item& item) {
  std::string_view below;
  const auto folders = tree.ancestors(keeping, item).value_or(std::vector<ItemPtr>());
  for (const ItemPtr& folder : folders) {
    if (const ItemPtr git = repository_in(tree, keeping, folder)) {
      const ItemPtr head = tree.at(opposite(keeping), {git->key, "HEAD"});
      return head && tree.path(opposite(keeping), *head) && (git != folder || below != "objects");
    }
    if (is_filed(keeping, *folder)) break;
    below = place_on(keeping, *folder).name;
  }
  return false;
}

bool was_moved_away(const Item& item) { return item.local && item.local->hold == Hold::moved_away; }

// Whether moving this local folder has rescued what the server had already deleted from it.
bool is_rescue(const Tree& tree, const Item& folder) {
  if (!folder.remote || !folder.synced || planted(Bug::sync_move_revives)) return !was_moved_away(folder);
  bool is_emptied = folder.local->place.parent != folder.synced->place.parent;
  tree.for_below(Side::local, folder.key, [&](const Item& item) {
    if (!is_emptied || item.kind != Kind::file || !item.synced || !item.remote) return;
    is_emptied = item.remote->content != item.synced->content || !tree.is_within(Side::remote, item.key, folder.key);
  });
  return is_emptied;
}

}  // namespace

bool is_displaced(Side keeping, const Item& item) {
  if (!item.synced || !has_side(keeping, item)) return false;
  const Place &place = place_on(keeping, item), &base = item.synced->place;
  // The client was itself moving or removing the local entry, so the user has neither put it there nor seen the server's place.
  if (base.parent == 0 && (keeping == Side::local || planted(Bug::sync_forget_local_change))) return false;
  if (base.parent != 0 && planted(item.kind == Kind::file ? Bug::sync_delete_beats_move : Bug::sync_delete_beats_filing)) {
    return false;
  }
  return place != base && (!has_side(opposite(keeping), item) || place != place_on(opposite(keeping), item));
}

bool is_filed(Side keeping, const Item& folder) {
  if (!is_displaced(keeping, folder)) return false;
  return place_on(keeping, folder).parent != folder.synced->place.parent || !has_side(opposite(keeping), folder) ||
         planted(Bug::sync_rename_is_filing);
}

bool deletion_covers(const Tree& tree, Side keeping, const Item& item) {
  if (item.kind == Kind::file && is_edited(keeping, item) && !planted(Bug::sync_delete_beats_edit)) return false;
  const auto folders = tree.ancestors(keeping, item);
  const auto is_moved = [&](const ItemPtr& folder) {
    return is_filed(keeping, *folder) && (keeping == Side::remote || (!folder->remote && is_rescue(tree, *folder)));
  };
  return folders && !is_displaced(keeping, item) &&
         (std::ranges::none_of(*folders, is_moved) || is_repository_state(tree, keeping, item));
}

bool continues(const Tree& tree, const Item& item, const Item& successor) {
  if (item.kind == Kind::folder && is_displaced(Side::remote, item)) return false;
  if (item.kind != Kind::folder || !item.remote || successor.local->stamp.identity.inode == 0) return true;
  if (item.local && !tree.has_children(Side::remote, item.key) && !tree.has_children(Side::local, successor.key)) return true;
  bool shares_name = false;
  tree.store().for_children(Side::local, successor.key, [&](const ItemPtr& child) {
    shares_name = tree.at(Side::remote, {item.key, child->local->place.name}) != nullptr;
    return !shares_name;
  });
  return shares_name;
}

bool spare_below(Tree& tree, Side keeping, Key folder) {
  if (tree.store().queued(keeping == Side::local ? Queue::gone_remotely : Queue::gone_locally, 0, 1).empty()) return false;
  const ItemPtr moved = tree.get(folder);
  if (!moved || (keeping == Side::local && !is_rescue(tree, *moved))) return false;
  const std::uint64_t before = tree.version();
  tree.edit_below(keeping, folder, [&](Item& item) {
    if (!is_repository_state(tree, keeping, item)) spare_item(keeping, item);
  });
  return tree.version() != before;
}

bool spare_repository(Tree& tree, Side keeping, const ItemPtr& folder) {
  const ItemPtr git = repository_in(tree, keeping, folder);
  const ItemPtr head = git ? tree.at(keeping, {git->key, "HEAD"}) : nullptr;
  const ItemPtr objects = head ? tree.at(keeping, {git->key, "objects"}) : nullptr;
  if (!objects || is_left_out(*head)) return false;
  bool has_new = false, has_deleted = false;
  tree.for_below(keeping, objects->key, [&](const Item& item) {
    if (item.kind != Kind::file || has_side(opposite(keeping), item)) return;
    has_deleted |= item.synced.has_value();
    has_new |= !item.synced && tree.locate(keeping, item).state == Location::State::included;
  });
  if (!has_new || (!has_deleted && !head->synced)) return false;
  if (has_side(opposite(keeping), *head)) {
    // The repository stays, but the new objects may refer to those that the other side has pruned.
    const std::uint64_t before = tree.version();
    tree.edit_below(keeping, objects->key, [&](Item& item) { spare_item(keeping, item); });
    return tree.version() != before;
  }
  tree.edit_below(keeping, folder->key, [&](Item& item) { spare_item(keeping, item); });
  return true;
}

}  // namespace gabion::sync
