#include "client/sync/engine/departure_rule.h"

#include <utility>

#include "client/sync/engine/deletion_rule.h"
#include "client/sync/engine/vacated_keys.h"
#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

bool has_departed(const Tree& tree, const Item& item, Flow flow) {
  if (!item.synced || !item.local || !item.remote || planted(Bug::sync_ignore_moved_away)) return false;
  if (tree.locate(Side::local, item).state != Location::State::included) return false;
  const Location there = tree.locate(Side::remote, item);
  if (item.kind == Kind::folder) return there.state != Location::State::included;
  // A scanner uses a name again when its last file has been sorted away.
  if (flow == Flow::add) return false;
  if (there.state != Location::State::included && there.inherited) return true;
  // A file that the user has moved too stays where the user has put it.
  const Key folder = item.local->place.parent, base = item.synced->place.parent;
  return item.remote->place.parent != folder && (base == folder || base == 0);
}

std::string held_move_setting(const Item& file) { return "held_move " + std::to_string(file.key); }

}  // namespace

Op withhold_if_departed(const Tree& tree, Op op, Flow flow) {
  const bool merges_folders = op.type == Op::Type::bind && op.item->kind == Kind::folder;
  if (flow == Flow::download || (op.type != Op::Type::unsync && !merges_folders)) return op;
  const ItemPtr parting = merges_folders ? op.other : op.item;
  if (has_departed(tree, *parting, flow)) return {Op::Type::leave_behind, parting};
  return op;
}

void note_departure(Tree& tree, Key key, WallMicros now) {
  const ItemPtr item = tree.get(key);
  // Git puts files back at their old paths whenever it switches branches.
  if (!item || is_moved_within_repository(tree, *item) || planted(Bug::sync_ignore_moved_away)) return;
  note_vacated_by_filing(tree.store(), *item, now);
  const ItemPtr next = tree.at(Side::local, item->synced->place);
  if (!next || next->kind != Kind::file) return;
  if (!next->synced || is_displaced(Side::local, *next)) return withhold_successor(tree, *next);
  Item saved = *next;
  saved.local->is_moved_away = true;
  if (next->key == key && is_unrelated_successor(tree, *next)) tree.split_off_local(saved);
}

void withhold_successor(Tree& tree, Item entry) {
  const ItemPtr replaced = tree.at(Side::remote, entry.local->place);
  if (entry.kind != Kind::file || entry.local->is_moved_away || !is_displaced(Side::local, entry)) {
    entry.local->is_moved_away = true;
  } else if (!replaced || !replaced->synced) {
    tree.store().set(held_move_setting(entry), "1");
  }
  tree.save(std::move(entry));
}

bool is_held_successor(const Tree& tree, const Item& item) {
  return is_displaced(Side::local, item) && !tree.store().setting(held_move_setting(item)).empty();
}

void release_successor(Tree& tree, const Item& item) {
  if (tree.store().setting(held_move_setting(item)).empty()) return;
  tree.store().set(held_move_setting(item), "");
  tree.set_queue(item, item.queue);  // to be planned again
}

// Of a single file, the mover's computer may only have guessed it. A folder's deletion comes after those of its files.
void note_moved_away(Tree& tree, Item& item) {
  withhold_excluded_copy(tree, item);
  if (!item.local) return;
  item.local->is_fate_unknown = item.kind == Kind::file;
  for (const Key key : tree.children(Side::local, item.key)) {
    const ItemPtr child = tree.get(key);
    if (!child || !child->local->is_fate_unknown) continue;
    Item moved = *child;
    moved.local->is_fate_unknown = false;
    tree.save(std::move(moved));
  }
}

void withhold_excluded_copy(Tree& tree, const Item& item) {
  // The exclusion may have ended by now, but the two folders have not been merged again.
  const ItemPtr folder = item.remote && !item.local && !item.synced ? tree.get(item.remote->place.parent) : nullptr;
  if (!folder) return;
  const Location there = tree.locate(Side::remote, item);
  const ItemPtr copy = !folder->synced || there.state == Location::State::excluded ? tree.find(Side::local, there.path) : nullptr;
  if (!copy || copy->synced || copy->kind != item.kind) return;
  Item work = *copy;
  work.local->is_moved_away = true;
  tree.save(std::move(work));
}

void note_unknown_fate(Item& item) {
  if (item.local && !item.local->is_moved_away) item.local->is_moved_away = item.local->is_fate_unknown = true;
}

}  // namespace gabion::sync
