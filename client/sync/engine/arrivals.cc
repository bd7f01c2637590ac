#include "client/sync/engine/arrivals.h"

#include <fmt/format.h>

namespace gabion::sync {
namespace {

constexpr Duration kArrivalLifetime = std::chrono::hours(1);
constexpr std::size_t kArrivalsMax = 500'000;

// Of what a move to another file system keeps.
std::size_t fingerprint(const std::string& name, std::uint64_t size, std::int64_t mtime_ns) {
  return std::hash<std::string>()(fmt::format("{} {} {}", size, mtime_ns, name));
}

std::string departure_setting(Key key) { return fmt::format("departed {}", key); }

}  // namespace

void Arrivals::note(const Tree& tree, const Entry& file, TimePoint now) {
  const std::lock_guard lock(mutex_);
  if (files_.size() == kArrivalsMax || latest_ + kArrivalLifetime < now) files_.clear();
  latest_ = now;
  files_[fingerprint(file.name, file.stamp.size, file.stamp.attributes.mtime_ns)] = {&tree, now};
}

bool Arrivals::is_elsewhere(const Tree& tree, const Item& file, TimePoint now) const {
  const std::lock_guard lock(mutex_);
  const auto found = files_.find(fingerprint(file.remote->place.name, file.remote->size, file.synced->local_attributes.mtime_ns));
  return found != files_.end() && found->second.tree != &tree && now < found->second.at + kArrivalLifetime;
}

void Arrivals::judge_departure(Tree& tree, Key key, TimePoint now) const {
  bool has_files = false, has_others = false;
  const auto judge = [&](const Item& item) {
    if (item.kind != Kind::file || !item.synced || !item.remote || item.remote->content != item.synced->content) return;
    (is_elsewhere(tree, item, now) ? has_files : has_others) = true;
  };
  if (const ItemPtr top = tree.get(key)) judge(*top);
  tree.for_below(Side::remote, key, judge);
  const bool is_move = has_files && !has_others;
  if (is_move != has_left_for_another_disk(tree, key)) tree.store().set(departure_setting(key), is_move ? "1" : "");
}

bool has_left_for_another_disk(const Tree& tree, Key key) { return !tree.store().setting(departure_setting(key)).empty(); }

}  // namespace gabion::sync
