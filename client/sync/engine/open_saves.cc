#include "client/sync/engine/open_saves.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/sync/engine/deletion_rule.h"
#include "client/sync/engine/late_saves.h"
#include "client/sync/engine/move_rule.h"
#include "client/sync/names.h"
#include "common/aside_name.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// Words of the form FOLDER:NAME:STAGE:SINCE:BACKUP, with the names in hexadecimal.
constexpr const char* kOpenSavesSetting = "open_saves";
constexpr Duration kUncontestedSaveMax = std::chrono::seconds(5);
constexpr Duration kOpenSaveMax = std::chrono::minutes(5);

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

bool is_save_contested(const Tree& tree, const ItemPtr& file) {
  const auto is_changed = [&](const ItemPtr& item) {
    if (!item->synced) return item->local->is_moved_away || tree.at(Side::remote, item->local->place) != nullptr;
    return !item->remote || item->remote->place != item->synced->place || is_edited(Side::remote, *item);
  };
  // The first step would reach the server long before the second.
  if (upload_awaits_move(tree, *file)) return true;
  return is_changed(file) || std::ranges::any_of(tree.ancestors(Side::local, *file).value_or(std::vector<ItemPtr>()), is_changed);
}

}  // namespace

OpenSaves::OpenSaves(Tree& tree, const Clock& clock) : tree_(tree), clock_(clock) {
  const std::string words = tree_.store().setting(kOpenSavesSetting);
  for (const std::string_view word : split(words, ' ')) {
    const auto parts = split(word, ':');
    if (parts.size() != 5) continue;
    const auto stage = std::min(parse_u64(parts[2]).value_or(0), static_cast<std::uint64_t>(Stage::ended));
    saves_[{static_cast<Key>(parse_u64(parts[0]).value_or(0)), hex_decode(parts[1]).value_or("")}] = {
        static_cast<Stage>(stage), parse_u64(parts[3]).value_or(0), hex_decode(parts[4]).value_or("")};
  }
}

void OpenSaves::store() {
  if (std::exchange(stored_version_, version_) == version_) return;
  std::string words;
  for (const auto& [name, save] : saves_) {
    words += fmt::format("{}:{}:{}:{}:{} ", name.first, hex_encode(as_bytes(name.second)), static_cast<int>(save.stage),
                         save.since, hex_encode(as_bytes(save.backup)));
  }
  tree_.store().set(kOpenSavesSetting, words);
}

void OpenSaves::hide(Key folder, const std::vector<Entry>& entries, std::vector<Key>& left, std::vector<const Entry*>& arrived) {
  std::set<std::string> vacant, hidden;
  for (const Key key : left) {
    const ItemPtr file = tree_.get(key);
    // Without a place in the merge base, it may have been the client that renamed it.
    if (!file || file->kind != Kind::file || (file->synced && file->synced->place.parent == 0)) continue;
    if (!has_entry(entries, file->local->place.name)) vacant.insert(file->local->place.name);
  }
  std::erase_if(arrived, [&](const Entry* entry) {
    const std::string name = vacant.empty() ? std::string() : saved_name(tree_, folder, *entry, vacant);
    if (name.empty()) return false;
    const auto [save, is_new] = saves_.try_emplace({folder, name}, Save{Stage::hidden, clock_.wall(), {}});
    if (is_new) ++version_;
    if (save->second.stage != Stage::hidden) {
      if (const ItemPtr file = tree_.at(Side::local, {folder, name})) expect_late_save(tree_, *file, clock_.wall());
      return false;
    }
    save->second.backup = entry->name;
    hidden.insert({name, entry->name});  // an earlier backup may have had that name
    return true;
  });
  std::erase_if(left, [&](Key key) {
    const ItemPtr item = hidden.empty() ? nullptr : tree_.get(key);
    return item && hidden.contains(item->local->place.name);
  });
  for (auto each = saves_.lower_bound({folder, ""}); each != saves_.end() && each->first.first == folder;) {
    const auto& [name, save] = *each;
    const bool is_open = hidden.contains(name.second) ||
                         (save.stage == Stage::shown && !has_entry(entries, name.second) && has_entry(entries, save.backup));
    if (!is_open) ++version_;
    each = is_open ? std::next(each) : saves_.erase(each);
  }
}

OpenSaves::Stage OpenSaves::next_stage(const Name& name, const Save& save, Duration age) const {
  if (age >= kOpenSaveMax) return Stage::ended;
  if (save.stage != Stage::hidden) return save.stage;
  const ItemPtr file = tree_.at(Side::local, {name.first, name.second});
  if (!file) return Stage::ended;  // it was found elsewhere
  return age < kUncontestedSaveMax || is_save_contested(tree_, file) ? Stage::hidden : Stage::shown;
}

std::set<Key> OpenSaves::review() {
  version_ += std::erase_if(saves_, [&](const auto& each) {
    const ItemPtr folder = tree_.get(each.first.first);
    return !folder || !folder->local;
  });
  next_review_ = TimePoint::max();
  const WallMicros now = clock_.wall();
  for (auto& [name, save] : saves_) {
    if (save.since > now) {  // the clock was put back
      save.since = now;
      ++version_;
    }
    const Duration age = std::chrono::microseconds(now - save.since);
    if (const Stage stage = next_stage(name, save, age); std::exchange(save.stage, stage) != stage) {
      stale_folders_.insert(name.first);
      ++version_;
    }
    if (save.stage == Stage::hidden && age < kUncontestedSaveMax)
      next_review_ = std::min(next_review_, clock_.now() + kUncontestedSaveMax - age);
  }
  store();
  return std::exchange(stale_folders_, {});
}

bool OpenSaves::release(const std::string& path) {
  const std::uint64_t before = version_;
  for (auto& [name, save] : saves_) {
    const ItemPtr folder = tree_.get(name.first);
    if (!folder || save.stage == Stage::ended) continue;
    if (!path.empty() && !join_path(tree_.shown_path(*folder), name.second + "/").starts_with(path + "/")) continue;
    save.stage = Stage::ended;
    stale_folders_.insert(name.first);
    next_review_ = clock_.now();
    ++version_;
  }
  store();
  return version_ != before;
}

bool OpenSaves::is_hidden(const Item& item) const {
  const auto save = item.local ? saves_.find({item.local->place.parent, item.local->place.name}) : saves_.end();
  return save != saves_.end() && save->second.stage == Stage::hidden;
}

bool OpenSaves::holds(const Item& planned, const Op& op) const {
  if (saves_.empty()) return false;
  if (is_hidden(planned) || is_hidden(*op.item) || (op.other && is_hidden(*op.other))) return true;
  const bool moves = op.type == Op::Type::move_locally || op.type == Op::Type::park || op.type == Op::Type::rename_conflict;
  return moves && op.item->kind == Kind::folder && std::ranges::any_of(saves_, [&](const auto& each) {
           return each.second.stage == Stage::hidden && tree_.is_within(Side::local, each.first.first, op.item->key);
         });
}

bool OpenSaves::reserves_target(const Op& op) const {
  const bool creates = op.type == Op::Type::make_folder || (op.type == Op::Type::download && !op.item->local);
  if (!creates && op.type != Op::Type::move_locally) return false;
  return expects_file_at(op.item->remote->place);
}

std::vector<ItemPtr> OpenSaves::contested_files() const {
  std::vector<ItemPtr> files;
  for (const auto& [name, save] : saves_) {
    ItemPtr file = save.stage == Stage::hidden ? tree_.at(Side::local, {name.first, name.second}) : nullptr;
    if (file && is_save_contested(tree_, file)) files.push_back(std::move(file));
  }
  return files;
}

}  // namespace gabion::sync
