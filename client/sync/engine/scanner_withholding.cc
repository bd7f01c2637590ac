// The part of the scanner that withholds entries from uploading, and releases them.
#include <set>
#include <utility>

#include "client/sync/engine/departure_rule.h"
#include "client/sync/engine/move_rule.h"
#include "client/sync/engine/scanner.h"
#include "client/sync/names.h"

namespace gabion::sync {

std::vector<ItemPtr> Scanner::skipped_below(Key key, Skip skip) const {
  std::vector<ItemPtr> skipped;
  for (std::vector<ItemPtr> items{tree_.get(key)}; !items.empty();) {
    const ItemPtr item = std::move(items.back());
    items.pop_back();
    if (!item || !item->local) continue;
    if (item->local->skip == skip) skipped.push_back(item);
    if (item->kind != Kind::folder) continue;
    tree_.store().for_children(Side::local, item->key, [&](const ItemPtr& child) {
      if (child->kind != Kind::file) items.push_back(child);
      return true;
    });
  }
  return skipped;
}

void Scanner::withhold_below(Key folder) {
  const std::vector<ItemPtr> ignored = skipped_below(folder, Skip::ignored);
  if (ignored.empty()) return;
  for (const ItemPtr& item : ignored) mark(item->local->place.parent);
  mark(folder);
  withholds_ = true;
  tree_.store().set("withholds", "1");
}

void Scanner::release_below(Key key) {
  const auto allow = [](Item& item) { item.local->is_refused = item.local->is_moved_away = false; };
  tree_.edit_below(Side::local, key, allow);
  const auto allow_its_move = [&](const Item& item) {
    release_successor(tree_, item);
    allow_move(tree_, item);
  };
  tree_.for_below(Side::local, key, allow_its_move);
  if (const ItemPtr top = tree_.get(key)) allow_its_move(*top);
  for (ItemPtr above = tree_.get(key); above && above->local; above = tree_.get(above->local->place.parent)) {
    Item item = *above;
    allow(item);
    if (item != *above) tree_.save(std::move(item));
  }
  for (const ItemPtr& item : skipped_below(key, Skip::withheld)) {
    mark(item->local->place.parent);
    withheld_.release(*item);
    tree_.drop_local(item->key, Tree::Base::keep);
  }
  withheld_.save();
}

// An entry is known by its name and by its identity, so that neither saving nor moving the file releases it.
void Scanner::withhold(Key folder, const std::string& path, std::vector<Entry>& entries) const {
  if (!withholds_ && withheld_.text().empty()) return;
  std::set<std::string> names;
  tree_.store().for_children(Side::local, folder, [&](const ItemPtr& child) {
    const Local& local = *child->local;
    if (local.skip == Skip::withheld || (withholds_ && local.skip == Skip::ignored)) names.insert(local.place.name);
    return true;
  });
  for (Entry& entry : entries) {
    if (entry.kind == Kind::other) continue;
    if (names.contains(entry.name) || withheld_.has(join_path(path, entry.name), entry.stamp.identity)) {
      entry = {entry.name, Kind::other, Skip::withheld, false, {entry.stamp.identity, 0, 0, {}}};
    }
  }
}

}  // namespace gabion::sync
