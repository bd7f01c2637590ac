#include "client/sync/engine/arrivals.h"

#include <fmt/format.h>

namespace gabion::sync {
namespace {

constexpr Duration kArrivalLifetime = std::chrono::hours(1);
constexpr std::size_t kArrivalsMax = 1'000'000;

// Of what a move to another file system keeps.
std::size_t fingerprint(const std::string& name, std::uint64_t size, std::int64_t mtime_ns) {
  return std::hash<std::string>()(fmt::format("{} {} {}", size, mtime_ns, name));
}

std::size_t fingerprint(const std::string& name, const Stamp& stamp) {
  return fingerprint(name, stamp.size, stamp.attributes.mtime_ns);
}

std::size_t fingerprint(const Identity& identity) { return std::hash<std::string>()(identity.text()); }

std::string departure_setting(Key key) { return fmt::format("departed {}", key); }

}  // namespace

void Arrivals::note(const Tree& tree, const Entry& entry, TimePoint now) {
  const std::lock_guard lock(mutex_);
  if (entries_.size() >= kArrivalsMax || latest_ + kArrivalLifetime < now) entries_.clear();
  latest_ = now;
  entries_[fingerprint(entry.name, entry.stamp)] = {&tree, now};
  if (entry.stamp.size != 0) entries_[fingerprint("", entry.stamp)] = {&tree, now};
  // An inode number alone is used again.
  if (entry.stamp.identity.birth_ns != 0) entries_[fingerprint(entry.stamp.identity)] = {&tree, now};
}

void Arrivals::set_reading(const Tree& tree, bool is_reading) {
  const std::lock_guard lock(mutex_);
  reading_.erase(&tree);
  if (is_reading) reading_.insert(&tree);
}

bool Arrivals::is_another_reading(const Tree& tree) const {
  const std::lock_guard lock(mutex_);
  return reading_.size() > reading_.count(&tree);
}

bool Arrivals::is_elsewhere(const Tree& tree, std::size_t print, TimePoint now) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(print);
  return found != entries_.end() && found->second.tree != &tree && now < found->second.at + kArrivalLifetime;
}

void Arrivals::judge_departure(Tree& tree, Key key, TimePoint now) const {
  const ItemPtr top = tree.get(key);
  if (!top || !top->local) return;
  const auto has_arrived = [&](std::size_t print) { return is_elsewhere(tree, print, now); };
  const auto has_itself_arrived = [&](const Item& item) {
    return item.local && has_arrived(fingerprint(item.local->stamp.identity));
  };
  std::size_t arrived = 0, others = 0;
  const auto judge = [&](const Item& item) {
    if (!item.synced || !item.remote) return;
    // The user may have moved a part, and deleted the rest.
    if (!has_itself_arrived(*top) && has_itself_arrived(item)) tree.store().set(departure_setting(item.key), "1");
    if (item.kind != Kind::file || item.remote->content != item.synced->content) return;
    const std::size_t print = fingerprint(item.remote->place.name, item.remote->size, item.synced->local_attributes.mtime_ns);
    ++(has_itself_arrived(item) || has_arrived(print) ? arrived : others);
  };
  judge(*top);
  tree.for_below(Side::remote, key, judge);
  // A file with an exact time is recognized under another name. A folder has nothing but its name.
  const Stamp& stamp = top->local->stamp;
  const bool is_distinctive = stamp.size != 0 && stamp.attributes.mtime_ns % 1'000'000'000 != 0;
  const bool has_twin = has_arrived(fingerprint(is_distinctive ? "" : top->local->place.name, stamp));
  const bool is_move =
      has_itself_arrived(*top) || (arrived != 0 && others == 0) || (has_twin && (arrived != 0 || top->kind == Kind::file));
  if (is_move != has_left_for_another_disk(tree, key)) tree.store().set(departure_setting(key), is_move ? "1" : "");
}

bool has_left_for_another_disk(const Tree& tree, Key key) { return !tree.store().setting(departure_setting(key)).empty(); }

}  // namespace gabion::sync
