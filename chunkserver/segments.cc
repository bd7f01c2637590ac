#include "chunkserver/segments.h"

#include <algorithm>

namespace gabion::chunkserver {
namespace {

void add(SegmentStats& to, const SegmentStats& stats) {
  to.bytes += stats.occupied();
  to.live_bytes += stats.live_bytes;
  to.live_shards += stats.live_shards;
  to.payload_bytes += stats.payload_bytes;
  to.tombstone_bytes += stats.tombstone_bytes;
}

void subtract(SegmentStats& from, const SegmentStats& stats) {
  from.bytes -= stats.occupied();
  from.live_bytes -= stats.live_bytes;
  from.live_shards -= stats.live_shards;
  from.payload_bytes -= stats.payload_bytes;
  from.tombstone_bytes -= stats.tombstone_bytes;
}

std::uint64_t removed_bytes(const SegmentStats& stats) {
  return stats.has_removals() ? stats.garbage_at_most() : 0;
}

}  // namespace

SegmentStats SegmentTable::get(SegmentNumber number) const {
  const std::lock_guard lock(mutex_);
  const auto it = segments_.find(number);
  return it == segments_.end() ? SegmentStats{} : it->second;
}

void SegmentTable::update(const std::map<SegmentNumber, std::optional<SegmentStats>>& changes) {
  const std::lock_guard lock(mutex_);
  for (const auto& [number, stats] : changes) {
    SegmentStats& known = segments_[number];
    subtract(total_, known);
    garbage_bytes_ -= removed_bytes(known);
    if (known.garbage_since != 0) garbage_.erase(garbage_.find(known.garbage_since));
    with_dead_pages_.erase(number);
    if (stats) {
      known = *stats;
      known.holes_take_space = holes_take_space_;
      if (!known.dead.empty()) with_dead_pages_.insert(number);
      add(total_, known);
      garbage_bytes_ += removed_bytes(known);
      if (known.garbage_since != 0) garbage_.insert(known.garbage_since);
    } else {
      segments_.erase(number);
    }
  }
}

void SegmentTable::replace(std::map<SegmentNumber, SegmentStats> segments) {
  const std::lock_guard lock(mutex_);
  segments_ = std::move(segments);
  total_ = {};
  garbage_bytes_ = 0;
  garbage_.clear();
  with_dead_pages_.clear();
  for (auto& [number, stats] : segments_) {
    stats.holes_take_space = holes_take_space_;
    add(total_, stats);
    if (!stats.dead.empty()) with_dead_pages_.insert(number);
    garbage_bytes_ += removed_bytes(stats);
    if (stats.garbage_since != 0) garbage_.insert(stats.garbage_since);
  }
}

std::map<SegmentNumber, SegmentStats> SegmentTable::snapshot() const {
  const std::lock_guard lock(mutex_);
  return segments_;
}

std::map<SegmentNumber, SegmentStats> SegmentTable::page(SegmentNumber after, std::size_t limit) const {
  const std::lock_guard lock(mutex_);
  std::map<SegmentNumber, SegmentStats> out;
  for (auto it = segments_.upper_bound(after); it != segments_.end() && out.size() < limit; ++it) out.insert(*it);
  return out;
}

std::optional<SegmentNumber> SegmentTable::with_dead_pages() const {
  const std::lock_guard lock(mutex_);
  return with_dead_pages_.empty() ? std::nullopt : std::optional(*with_dead_pages_.begin());
}

SegmentStats SegmentTable::total() const {
  const std::lock_guard lock(mutex_);
  SegmentStats total = total_;
  if (!garbage_.empty()) total.garbage_since = *garbage_.begin();
  return total;
}

std::uint64_t SegmentTable::garbage_bytes() const {
  const std::lock_guard lock(mutex_);
  return garbage_bytes_;
}

bool SegmentTable::any_between(SegmentNumber first, SegmentNumber last, SegmentNumber except) const {
  const std::lock_guard lock(mutex_);
  for (auto it = segments_.lower_bound(first); it != segments_.end() && it->first <= last; ++it) {
    if (it->first != except) return true;
  }
  return false;
}

std::shared_ptr<File> SegmentFiles::cached(SegmentNumber number) {
  const std::lock_guard lock(mutex_);
  const auto it = by_number_.find(number);
  if (it == by_number_.end()) return nullptr;
  recent_.splice(recent_.begin(), recent_, it->second);
  return it->second->file;
}

Result<std::shared_ptr<File>> SegmentFiles::open(SegmentNumber number) {
  if (auto file = cached(number)) return file;
  TRY(auto opened, disk_.open(segment_path(number), OpenMode::read));
  std::shared_ptr<File> file = std::move(opened);
  add(number, file);
  return file;
}

void SegmentFiles::add(SegmentNumber number, std::shared_ptr<File> file) {
  std::shared_ptr<File> closed;  // after the lock is released: closing a file may block
  const std::lock_guard lock(mutex_);
  if (by_number_.contains(number)) return;
  recent_.push_front({number, std::move(file)});
  by_number_[number] = recent_.begin();
  if (recent_.size() > open_max_) {
    closed = std::move(recent_.back().file);
    by_number_.erase(recent_.back().number);
    recent_.pop_back();
  }
}

void SegmentFiles::forget(SegmentNumber number) {
  std::shared_ptr<File> closed;
  const std::lock_guard lock(mutex_);
  const auto it = by_number_.find(number);
  if (it == by_number_.end()) return;
  closed = std::move(it->second->file);
  recent_.erase(it->second);
  by_number_.erase(it);
}

}  // namespace gabion::chunkserver
