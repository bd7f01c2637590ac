#include "client/sync/engine/deletion_rule.h"

#include <algorithm>

#include "common/planted_bugs.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

Side opposite(Side side) { return side == Side::local ? Side::remote : Side::local; }

std::string filing_setting(Key folder) { return "filed " + std::to_string(folder); }

// Whether it is a reference or other state of a git repository that both sides still have. Git deletes those as part of a change,
// and one that came back would undo that change. An object that comes back does no harm.
bool is_repository_state(const Tree& tree, Side keeping, const Item& item) {
  for (const ItemPtr& folder : tree.ancestors(keeping, item).value_or(std::vector<ItemPtr>())) {
    const std::string& name = place_on(keeping, *folder).name;
    if (name.ends_with(".git")) {
      const ItemPtr head = tree.at(opposite(keeping), {folder->key, "HEAD"});
      return head && tree.path(opposite(keeping), *head);
    }
    if (name == "objects" || is_displaced(keeping, *folder)) break;
  }
  return false;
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

bool deletion_covers(const Tree& tree, Side keeping, const Item& item) {
  if (item.kind == Kind::file && is_edited(keeping, item) && !planted(Bug::sync_delete_beats_edit)) return false;
  const auto folders = tree.ancestors(keeping, item);
  const auto is_moved = [&](const ItemPtr& folder) { return is_displaced(keeping, *folder); };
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
  const auto is_repository = [&](const ItemPtr& folder) {
    return folder->remote->place.name.ends_with(".git") || tree.at(Side::remote, {folder->key, ".git"});
  };
  const auto folders = tree.ancestors(Side::remote, item).value_or(std::vector<ItemPtr>());
  const auto moved = std::ranges::find_if(folders, took_it_along);
  return is_displaced(Side::remote, item) || (moved != folders.end() && std::none_of(folders.begin(), moved + 1, is_repository));
}

void note_filing(Tree& tree, Key folder) { tree.store().set(filing_setting(folder), std::to_string(tree.store().new_key())); }

bool spare_below(Tree& tree, Side keeping, Key folder) {
  if (tree.store().queued(keeping == Side::local ? Queue::gone_remotely : Queue::gone_locally, 0, 1).empty()) return false;
  const std::uint64_t before = tree.version();
  tree.edit_below(keeping, folder, [&](Item& item) {
    if (!has_side(opposite(keeping), item) && !is_repository_state(tree, keeping, item)) item.synced.reset();
  });
  return tree.version() != before;
}

}  // namespace gabion::sync
