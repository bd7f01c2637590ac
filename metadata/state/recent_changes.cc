#include "metadata/state/recent_changes.h"

#include <algorithm>

#include "common/bytes.h"
#include "metadata/state/keys.h"

namespace gabion::metadata {

template <class Key>
void RecentChanges::Order<Key>::start_at(std::uint64_t index) {
  entries_.clear();
  places_.clear();
  forgotten_ = index;
}

template <class Key>
void RecentChanges::Order<Key>::note(const Key& key, std::uint64_t index) {
  const auto [place, added] = places_.try_emplace(key);
  if (!added) {
    place->second->second = index;
    entries_.splice(entries_.end(), entries_, place->second);
    return;
  }
  place->second = entries_.emplace(entries_.end(), key, index);
  if (entries_.size() <= capacity_) return;
  forgotten_ = entries_.front().second;
  places_.erase(entries_.front().first);
  entries_.pop_front();
}

template <class Key>
std::vector<Key> RecentChanges::Order<Key>::after(std::uint64_t since) const {
  std::vector<Key> changed;
  for (auto entry = entries_.rbegin(); entry != entries_.rend() && entry->second > since; ++entry) {
    changed.push_back(entry->first);
  }
  return changed;
}

void RecentChanges::start_at(std::uint64_t index) {
  const std::lock_guard lock(mutex_);
  position_ = index;
  buckets_.start_at(index);
  names_.start_at(index);
}

void RecentChanges::begin_write(const Changes& changes, std::uint64_t index) {
  writing_.clear();
  const auto add = [this](const char* id) {
    const BucketId bucket = load_be64(id);
    if (writing_.empty() || writing_.back() != bucket) writing_.push_back(bucket);
  };
  for (const auto& [row, value] : changes[static_cast<std::size_t>(Table::journal)]) {
    if (value && row.size() >= keys::kBucketSize) add(row.data());
  }
  const std::string usage = keys::all_usage();
  const std::string logs = keys::all_version_logs();
  const std::string directory = keys::all_buckets();
  for (const auto& [row, value] : changes[static_cast<std::size_t>(Table::other)]) {
    if (row.starts_with(usage) && row.size() >= usage.size() + keys::kBucketSize) {
      add(row.data() + usage.size());
    } else if (value && row.starts_with(logs)) {
      add(row.data() + logs.size());
    } else if (row.starts_with(directory)) {
      const std::lock_guard lock(mutex_);
      names_.note(row.substr(directory.size()), index);
    }
  }
  std::sort(writing_.begin(), writing_.end());
  writing_.erase(std::unique(writing_.begin(), writing_.end()), writing_.end());
}

void RecentChanges::end_write(std::uint64_t index) {
  const std::lock_guard lock(mutex_);
  for (const BucketId bucket : writing_) buckets_.note(bucket, index);
  position_ = index;
}

ChangedBuckets RecentChanges::buckets_since(ChangePosition since) const {
  ChangedBuckets changed;
  {
    const std::lock_guard lock(mutex_);
    changed.position = position_;
    changed.known = since && *since <= position_ && buckets_.reaches(*since);
    if (changed.known) changed.buckets = buckets_.after(*since);
  }
  std::sort(changed.buckets.begin(), changed.buckets.end());
  return changed;
}

ChangedNames RecentChanges::names_since(ChangePosition since) const {
  ChangedNames changed;
  const std::lock_guard lock(mutex_);
  changed.position = position_;
  changed.known = since && *since <= position_ && names_.reaches(*since);
  if (changed.known) changed.names = names_.after(*since);
  return changed;
}

std::uint64_t RecentChanges::buckets_quiet_since() const {
  const std::lock_guard lock(mutex_);
  return buckets_.last();
}

std::uint64_t RecentChanges::names_quiet_since() const {
  const std::lock_guard lock(mutex_);
  return names_.last();
}

}  // namespace gabion::metadata
