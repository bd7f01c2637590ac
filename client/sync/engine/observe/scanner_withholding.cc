// The part of the scanner that withholds entries from uploading, and releases them.
#include <set>
#include <utility>

#include "client/sync/engine/observe/scanner.h"
#include "client/sync/engine/rules/hold_rule.h"
#include "client/sync/names.h"
#include "common/aside_name.h"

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
  tree_.store().set_flag(Setting::withholds, true);
}

void Scanner::release(const Item& top) {
  withheld_.release_below(tree_.shown_path(top));
  release_below(tree_, top.key);
  for (const ItemPtr& above : tree_.ancestors(Side::local, top).value_or(std::vector<ItemPtr>())) end_hold(tree_, *above);
  // The user has answered the question about this folder, and not one about the ignored files in it.
  if (top.kind == Kind::folder && top.local->hold != Hold::none) return;
  for (const ItemPtr& item : skipped_below(top.key, Skip::withheld)) {
    mark(item->local->place.parent);
    tree_.drop_local(item->key, Tree::Base::keep);
  }
}

// An entry is known by its name, so moving it releases it. A save does not, nor the backup that it leaves.
void Scanner::withhold(Key folder, const std::string& path, std::vector<Entry>& entries) const {
  if (!withholds_ && withheld_.text().empty() && !tree_.store().flag(Setting::has_withheld)) return;
  std::set<std::string> names;
  std::map<std::uint64_t, std::string> names_by_inode;
  tree_.store().for_children(Side::local, folder, [&](const ItemPtr& child) {
    const Local& local = *child->local;
    if (local.skip == Skip::withheld || (withholds_ && local.skip == Skip::ignored)) names.insert(local.place.name);
    if (local.skip == Skip::withheld) names_by_inode[local.stamp.identity.inode] = local.place.name;
    return true;
  });
  for (Entry& entry : entries) {
    if (entry.kind == Kind::other) continue;
    const auto former = names_by_inode.find(entry.stamp.identity.inode);
    const bool is_backup = former != names_by_inode.end() && is_aside_name(former->second, entry.name);
    if (is_backup || names.contains(entry.name) || withheld_.was_ignored(join_path(path, entry.name))) {
      entry = {entry.name, Kind::other, Skip::withheld, false, {entry.stamp.identity, 0, 0, {}}};
    }
  }
}

}  // namespace gabion::sync
