#include "client/sync/engine/deletion_rule.h"

#include <algorithm>

#include "client/sync/engine/arrivals.h"
#include "client/sync/engine/restore_rule.h"
#include "common/planted_bugs.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// Stored as Synced::content. No server's content id has a space.
constexpr std::string_view kReplacedBeforeLeaving = "replaced before leaving";

Side opposite(Side side) { return side == Side::local ? Side::remote : Side::local; }

// Cancels the other side's deletion. What a restore has left out comes back only if the user asks for it.
void spare_item(Side keeping, Item& item) {
  if (!has_side(opposite(keeping), item) && !is_left_out(item)) item.synced.reset();
}

std::string filing_setting(Key folder) { return "filed " + std::to_string(folder); }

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
    if (is_displaced(keeping, *folder)) break;
    below = place_on(keeping, *folder).name;
  }
  return false;
}

bool was_moved_away(const Item& item) { return item.local && item.local->is_moved_away && !item.local->is_fate_unknown; }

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

bool is_edited(Side side, const Item& item) {
  if (side == Side::local) return item.local->digest != item.synced->digest;
  if (item.remote->content == item.synced->content) return false;
  return item.remote->digest.empty() || item.remote->digest != item.synced->digest;
}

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

void note_departing_version(Item& file) {
  if (file.kind != Kind::file || !file.synced || !file.remote || is_left_out(file)) return;
  if (is_edited(Side::remote, file)) file.synced->content = kReplacedBeforeLeaving;
}

bool deletion_covers(const Tree& tree, Side keeping, const Item& item) {
  if (item.kind == Kind::file && is_edited(keeping, item) && !planted(Bug::sync_delete_beats_edit)) return false;
  if (was_moved_away(item)) return !is_displaced(keeping, item) || item.synced->content != kReplacedBeforeLeaving;
  const auto folders = tree.ancestors(keeping, item);
  const auto is_moved = [&](const ItemPtr& folder) {
    return is_displaced(keeping, *folder) && (keeping == Side::remote || (!folder->remote && is_rescue(tree, *folder)));
  };
  return folders && !is_displaced(keeping, item) &&
         (std::ranges::none_of(*folders, is_moved) || is_repository_state(tree, keeping, item));
}

bool is_filed_away(const Tree& tree, const Item& item) {
  if (planted(Bug::sync_successor_beats_filing)) return false;
  const auto took_it_along = [&](const ItemPtr& folder) {
    if (!is_displaced(Side::remote, *folder)) return false;
    const auto next_key = parse_u64(tree.store().setting(filing_setting(folder->key)));
    return !next_key || item.key < static_cast<Key>(*next_key);
  };
  // Git replaces every file that it changes, and its files must match each other. So a repository moves as a whole.
  const auto is_repository = [&](const ItemPtr& folder) { return repository_in(tree, Side::remote, folder) != nullptr; };
  const auto folders = tree.ancestors(Side::remote, item).value_or(std::vector<ItemPtr>());
  const auto moved = std::ranges::find_if(folders, took_it_along);
  return is_displaced(Side::remote, item) || (moved != folders.end() && std::none_of(folders.begin(), moved + 1, is_repository));
}

bool is_in_synced_repository(const Tree& tree, const Item& item) {
  std::vector<ItemPtr> folders = tree.ancestors(Side::remote, item).value_or(std::vector<ItemPtr>());
  folders.push_back(tree.get(kRoot));
  return std::ranges::any_of(folders, [&](const ItemPtr& folder) { return folder && repository_in(tree, Side::remote, folder); });
}

bool is_moved_within_repository(const Tree& tree, const Item& item) {
  std::vector<ItemPtr> folders = tree.ancestors(Side::remote, item).value_or(std::vector<ItemPtr>());
  if (tree.is_within(Side::remote, item.key, kRoot)) folders.push_back(tree.get(kRoot));
  return std::ranges::any_of(folders, [&](const ItemPtr& folder) {
    return folder && repository_in(tree, Side::remote, folder) &&
           tree.is_within(Side::remote, item.synced->place.parent, folder->key);
  });
}

bool continues(const Tree& tree, const Item& item, const Item& successor) {
  // A file with a twin elsewhere may have been copied, and then saved by rename.
  if (departure_of(tree, item) >= (item.kind == Kind::file ? Departure::certain : Departure::likely)) return false;
  if (item.kind != Kind::folder || !item.remote || successor.local->stamp.identity.inode == 0) return true;
  if (item.local && !tree.has_children(Side::remote, item.key) && !tree.has_children(Side::local, successor.key)) return true;
  bool shares_name = false;
  tree.store().for_children(Side::local, successor.key, [&](const ItemPtr& child) {
    shares_name = tree.at(Side::remote, {item.key, child->local->place.name}) != nullptr;
    return !shares_name;
  });
  return shares_name;
}

bool is_unrelated_successor(const Tree& tree, const Item& file) {
  const bool is_replaced = file.local && file.local->is_successor && file.local->place == file.synced->place;
  return is_replaced && is_filed_away(tree, file) && !planted(Bug::sync_forget_successor);
}

void note_filing(Tree& tree, Key key) {
  const auto part_from_successor = [&](const Item& file) {
    if (is_unrelated_successor(tree, file)) tree.split_off_local(file);
  };
  const ItemPtr item = tree.get(key);
  if (!item) return;
  if (item->kind == Kind::file) return part_from_successor(*item);
  tree.store().set(filing_setting(key), std::to_string(tree.store().new_key()));
  tree.for_below(Side::remote, key, part_from_successor);
}

bool spare_below(Tree& tree, Side keeping, Key folder) {
  if (tree.store().queued(keeping == Side::local ? Queue::gone_remotely : Queue::gone_locally, 0, 1).empty()) return false;
  const ItemPtr moved = tree.get(folder);
  if (!moved || (keeping == Side::local && !is_rescue(tree, *moved))) return false;
  const std::uint64_t before = tree.version();
  tree.edit_below(keeping, folder, [&](Item& item) {
    if (!was_moved_away(item) && !is_repository_state(tree, keeping, item)) spare_item(keeping, item);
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
