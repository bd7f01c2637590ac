#include "client/sync/engine/observe/open_saves.h"

#include <algorithm>
#include <utility>

#include "common/aside_name.h"

namespace gabion::sync {
namespace {

constexpr Duration kOpenSaveMax = std::chrono::seconds(5);

bool has_entry(const std::vector<Entry>& entries, const std::string& name) {
  return std::ranges::binary_search(entries, name, {}, &Entry::name);
}

// The vacant name whose backup or temporary file the entry is; empty if there is none.
std::string saved_name(const Tree& tree, Key folder, const Entry& entry, const std::set<std::string>& vacant) {
  if (entry.kind != Kind::file && entry.skip != Skip::ignored && entry.skip != Skip::clutter) return {};
  const auto fits = [&](const std::string& name) { return vacant.contains(name) && is_aside_name(name, entry.name); };
  const Identity& identity = entry.stamp.identity;
  bool is_another_file = false;
  for (const ItemPtr& known : identity.inode == 0 ? std::vector<ItemPtr>() : tree.store().with_inode(identity.inode)) {
    if (known->local->stamp.identity != identity) continue;
    if (known->local->place.parent == folder && fits(known->local->place.name)) return known->local->place.name;
    is_another_file = true;
  }
  if (is_another_file) return {};
  // The identity is unknown if the file was already saved once since the last scan.
  for (std::string stem = entry.name; !stem.empty(); stem.pop_back()) {
    if (fits(stem)) return stem;
  }
  return vacant.size() == 1 && fits(*vacant.begin()) ? *vacant.begin() : std::string();
}

}  // namespace

bool OpenSaves::hide(Key folder, const std::vector<Entry>& entries, std::vector<Key>& left, std::vector<const Entry*>& arrived) {
  std::set<std::string> vacant, hidden;
  const auto earlier = saves_.extract(folder);
  for (const Key key : left) {
    const ItemPtr file = tree_.get(key);
    // Without a place in the merge base, it may have been the client that renamed it.
    if (!file || file->kind != Kind::file || (file->synced && file->synced->place.parent == 0)) continue;
    if (!has_entry(entries, file->local->place.name)) vacant.insert(file->local->place.name);
  }
  std::erase_if(arrived, [&](const Entry* entry) {
    const std::string name = vacant.empty() ? std::string() : saved_name(tree_, folder, *entry, vacant);
    if (name.empty()) return false;
    const TimePoint since = earlier && earlier.mapped().contains(name) ? earlier.mapped().at(name) : clock_.now();
    if (since + kOpenSaveMax <= clock_.now()) return false;
    saves_[folder][name] = since;
    hidden.insert({name, entry->name});  // an earlier backup may have had that name
    return true;
  });
  std::erase_if(left, [&](Key key) {
    const ItemPtr item = hidden.empty() ? nullptr : tree_.get(key);
    return item && hidden.contains(item->local->place.name);
  });
  return !hidden.empty();
}

bool OpenSaves::is_hidden(const Item& item) const {
  const auto folder = item.local ? saves_.find(item.local->place.parent) : saves_.end();
  return folder != saves_.end() && folder->second.contains(item.local->place.name);
}

bool OpenSaves::holds(const Item& planned, const Op& op) const {
  if (saves_.empty()) return false;
  if (is_hidden(planned) || is_hidden(*op.item) || (op.other && is_hidden(*op.other))) return true;
  const bool moves = op.type == Op::Type::move_locally || op.type == Op::Type::park || op.type == Op::Type::rename_conflict;
  return moves && op.item->kind == Kind::folder &&
         std::ranges::any_of(saves_, [&](const auto& each) { return tree_.is_within(Side::local, each.first, op.item->key); });
}

}  // namespace gabion::sync
