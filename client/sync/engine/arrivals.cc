#include "client/sync/engine/arrivals.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "client/sync/engine/deletion_rule.h"

namespace gabion::sync {
namespace {

constexpr Duration kArrivalLifetime = std::chrono::hours(1);
constexpr std::size_t kArrivalsMax = 2'000'000;

// Of what a move to another file system keeps.
std::size_t fingerprint(const std::string& name, std::uint64_t size, std::int64_t mtime_ns) {
  return std::hash<std::string>()(fmt::format("{} {} {}", size, mtime_ns, name));
}

std::size_t fingerprint(const std::string& name, const Stamp& stamp) {
  return fingerprint(name, stamp.size, stamp.attributes.mtime_ns);
}

std::size_t fingerprint(const Identity& identity) { return std::hash<std::string>()(identity.text()); }

std::string departure_setting(Key key) { return fmt::format("departed {}", key); }

std::size_t name_print(const std::string& name) { return std::hash<std::string>()("/" + name); }

}  // namespace

void Arrivals::identify(const Store& store, const std::string& folder_id) {
  const std::lock_guard lock(mutex_);
  owners_[&store] = std::hash<std::string>()(folder_id);
}

void Arrivals::note(const Tree& tree, Key folder, const Entry& entry, TimePoint now) {
  const std::lock_guard lock(mutex_);
  if (entries_.size() >= kArrivalsMax || latest_ + kArrivalLifetime < now) entries_.clear();
  latest_ = now;
  const Arrival arrival{owners_.at(&tree.store()), folder, now};
  // A folder that is made again must not hide the arrival of the one that has left.
  const ItemPtr known = tree.at(Side::remote, {folder, entry.name});
  if (entry.kind == Kind::file || !known) entries_[fingerprint(entry.name, entry.stamp)] = arrival;
  if (entry.kind == Kind::file && !known) entries_[name_print(entry.name)] = arrival;
  if (entry.stamp.size != 0) entries_[fingerprint("", entry.stamp)] = arrival;
  // An inode number alone is used again.
  if (entry.stamp.identity.birth_ns != 0 && (entry.kind == Kind::folder || !entry.has_other_links))
    entries_[fingerprint(entry.stamp.identity)] = arrival;
}

void Arrivals::set_reading(const void* reader, bool is_reading) {
  const std::lock_guard lock(mutex_);
  reading_.erase(reader);
  if (is_reading) reading_.insert(reader);
}

bool Arrivals::is_another_reading(const Tree& tree) const {
  const std::lock_guard lock(mutex_);
  return reading_.size() > reading_.count(&tree);
}

bool Arrivals::is_elsewhere(const Tree& tree, std::size_t print, TimePoint since) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(print);
  return found != entries_.end() && found->second.owner != owners_.at(&tree.store()) && since <= found->second.at;
}

// A file with an exact time is recognized under another name.
bool Arrivals::has_twin(const Tree& tree, const Item& file, TimePoint since) const {
  const Stamp& stamp = file.local->stamp;
  const bool is_distinctive = stamp.size != 0 && stamp.attributes.mtime_ns % 1'000'000'000 != 0;
  return is_elsewhere(tree, fingerprint(is_distinctive ? "" : file.local->place.name, stamp), since);
}

// A file that was both moved and saved by rename has kept nothing but its name.
bool Arrivals::has_namesake(const Tree& tree, const Item& file, TimePoint since) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(name_print(file.local->place.name));
  if (found == entries_.end() || found->second.at < since) return false;
  return found->second.owner != owners_.at(&tree.store()) || found->second.folder != file.remote->place.parent;
}

void Arrivals::judge_departure(Tree& tree, const Item& top, TimePoint since, TimePoint now) const {
  struct Tally {
    bool has_arrived = false, has_others = false;  // files below a folder
  };
  std::vector<Key> keys{top.key};
  tree.for_below(Side::local, top.key, [&](const Item& item) { keys.push_back(item.key); });
  std::ranges::reverse(keys);  // children first
  const TimePoint recently = now - kArrivalLifetime;
  std::map<Key, Tally> tallies;
  for (const Key key : keys) {
    const ItemPtr item = tree.get(key);
    if (!item || !item->local || !item->synced || !item->remote) continue;
    const Local& local = *item->local;
    const bool is_certain = is_elsewhere(tree, fingerprint(local.stamp.identity), recently);
    Tally own;
    bool is_likely = false;
    if (item->kind == Kind::file) {
      own.has_arrived = is_certain || has_twin(tree, *item, recently);
      own.has_others = !own.has_arrived;
      is_likely = own.has_arrived || (has_namesake(tree, *item, since) && !is_in_synced_repository(tree, *item));
    } else {
      own = tallies[key];
      is_likely =
          own.has_arrived && (!own.has_others || is_elsewhere(tree, fingerprint(local.place.name, local.stamp), recently));
    }
    tallies[local.place.parent].has_arrived |= own.has_arrived;
    tallies[local.place.parent].has_others |= own.has_others;
    set_departure(tree, *item, is_certain ? Departure::certain : is_likely ? Departure::likely : Departure::none);
  }
}

void set_departure(Tree& tree, const Item& item, Departure departure) {
  if (departure == departure_of(tree, item)) return;
  tree.store().set(departure_setting(item.key), departure == Departure::certain  ? "2"
                                                : departure == Departure::likely ? "1"
                                                                                 : "");
}

Departure departure_of(const Tree& tree, const Item& item) {
  const std::string text = tree.store().setting(departure_setting(item.key));
  return text.empty() ? Departure::none : text == "2" ? Departure::certain : Departure::likely;
}

}  // namespace gabion::sync
