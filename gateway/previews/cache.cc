#include "gateway/previews/cache.h"

namespace gabion::gateway::previews {

std::optional<Result<Preview>> Cache::find(const std::string& key, TimePoint now) {
  const std::lock_guard lock(mutex_);
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return std::nullopt;
  const Entries::iterator entry = found->second;
  if (!entry->result && now - entry->added >= kFailureLifetime) return std::nullopt;
  entries_.splice(entries_.end(), entries_, entry);
  return entry->result;
}

void Cache::put(const std::string& key, Result<Preview> result, TimePoint now) {
  constexpr std::size_t kOverhead = 512;
  const std::size_t cost = kOverhead + (result ? result->bytes.size() : 0);
  if (cost > capacity_) return;
  const std::lock_guard lock(mutex_);
  if (const auto found = by_key_.find(key); found != by_key_.end()) erase(found->second);
  while (used_ + cost > capacity_) erase(entries_.begin());
  by_key_[key] = entries_.insert(entries_.end(), Entry{key, std::move(result), now, cost});
  used_ += cost;
}

void Cache::clear() {
  const std::lock_guard lock(mutex_);
  while (!entries_.empty()) erase(entries_.begin());
}

void Cache::erase(Entries::iterator entry) {
  used_ -= entry->cost;
  by_key_.erase(entry->key);
  entries_.erase(entry);
}

}  // namespace gabion::gateway::previews
