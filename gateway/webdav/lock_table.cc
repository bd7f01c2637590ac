#include "gateway/webdav/lock_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "gateway/webdav/headers.h"
#include "gateway/webdav/location.h"

namespace gabion::gateway::webdav {
namespace {

constexpr std::string_view kHiddenLockToken = "urn:uuid:00000000-0000-0000-0000-000000000000";

std::string_view root_of(const Lock& lock) { return lock.root(); }

bool is_held_by(const Lock& lock, std::string_view creator, std::string_view path) {
  return lock.root() == path && lock.creator() == creator && lock.has_content();
}

}  // namespace

std::optional<LockTable> LockTable::decode(std::string_view page, WallMicros now) {
  LockPage stored;
  if (!stored.ParseFromArray(page.data(), static_cast<int>(page.size()))) return std::nullopt;
  LockTable table;
  // A lock that was granted while the clock was ahead must not last until that time.
  const auto is_live = [now](const Lock& lock) {
    return lock.expires_us() > now && lock.expires_us() - now <= 2 * kLockSecondsMax * 1'000'000;
  };
  for (Lock& lock : *stored.mutable_locks()) {
    if (is_live(lock)) table.locks_.push_back(std::move(lock));
  }
  for (Lock& lock : *stored.mutable_ended()) {
    if (is_live(lock)) table.ended_.push_back(std::move(lock));
  }
  return table;
}

std::string LockTable::encode() const {
  LockPage page;
  std::vector<Lock> all = hidden_;
  for (const Lock& lock : locks_) {
    if (lock.token() == kHiddenLockToken) continue;
    std::string& root = all.emplace_back(lock).mutable_root()->insert(0, folder_);
    if (root.ends_with('/')) root.pop_back();
  }
  std::ranges::stable_sort(all, {}, root_of);
  page.mutable_locks()->Add(all.begin(), all.end());
  page.mutable_ended()->Add(hidden_ended_.begin(), hidden_ended_.end());
  for (Lock lock : ended_) {
    lock.mutable_root()->insert(0, folder_);
    *page.add_ended() = std::move(lock);
  }
  return page.SerializeAsString();
}

void LockTable::confine(std::string folder, std::string_view file) {
  folder_ = std::move(folder);
  for (Lock& lock : std::exchange(ended_, {})) {
    const bool is_shown = file.empty() ? lock.root().starts_with(folder_) : lock.root() == folder_ + std::string(file);
    if (is_shown) lock.mutable_root()->erase(0, folder_.size());
    (is_shown ? ended_ : hidden_ended_).push_back(std::move(lock));
  }
  for (Lock& lock : std::exchange(locks_, {})) {
    const std::string as_folder = lock.root().empty() ? std::string() : lock.root() + "/";
    if (file.empty() ? as_folder.starts_with(folder_) : lock.root() == folder_ + std::string(file)) {
      lock.mutable_root()->erase(0, folder_.size());
    } else {
      hidden_.push_back(lock);
      if (!lock.deep() || !folder_.starts_with(as_folder)) continue;
      lock.set_token(std::string(kHiddenLockToken));
      lock.clear_root();
      lock.clear_creator();
      lock.clear_owner();
      lock.clear_holder();
    }
    locks_.push_back(std::move(lock));
  }
}

LockTable::Found LockTable::covering(std::string_view path) const {
  Found found;
  for (std::string_view root = path;; root = parent_of(root)) {
    for (const Lock& lock : std::ranges::equal_range(locks_, root, {}, root_of)) {
      if (lock.deep() || root.size() == path.size()) found.push_back(&lock);
    }
    if (root.empty()) return found;
  }
}

const Lock* LockTable::find(std::string_view path, std::string_view token) const {
  for (const Lock* lock : covering(path)) {
    if (lock->token() == token) return lock;
  }
  return nullptr;
}

LockTable::Found LockTable::below(std::string_view path) const {
  Found found;
  for (const Lock& lock : locks_) {
    if (is_below(lock.root(), path)) found.push_back(&lock);
  }
  return found;
}

const Lock* LockTable::conflict_with(const Lock& wanted) const {
  for (const Found& overlapping : {covering(wanted.root()), wanted.deep() ? below(wanted.root()) : Found()}) {
    for (const Lock* lock : overlapping) {
      if (lock->token() != wanted.token() && (!lock->shared() || !wanted.shared())) return lock;
    }
  }
  return nullptr;
}

void LockTable::add(Lock lock) {
  remove(lock.token());
  std::erase_if(ended_, [&](const Lock& ended) { return is_held_by(ended, lock.creator(), lock.root()); });
  const auto place = std::ranges::upper_bound(locks_, root_of(lock), {}, root_of);
  locks_.insert(place, std::move(lock));
}

void LockTable::remove(std::string_view token) {
  for (auto* list : {&locks_, &hidden_}) std::erase_if(*list, [&](const Lock& lock) { return lock.token() == token; });
}

void LockTable::retain(std::string_view token, WallMicros reserved_until) {
  const auto lock = std::ranges::find(locks_, token, &Lock::token);
  if (lock == locks_.end() || !lock->has_content()) return;
  std::vector<Lock>& oldest = ended_.empty() ? hidden_ended_ : ended_;
  if (ended_.size() + hidden_ended_.size() >= kLocksPerDiskMax) oldest.erase(oldest.begin());
  ended_.emplace_back(*lock).set_reserved_until_us(reserved_until);
  ended_.back().clear_owner();
}

LockTable::Found LockTable::held_by(std::string_view creator, std::string_view path) const {
  Found found;
  for (const std::vector<Lock>* list : {&locks_, &ended_}) {
    for (const Lock& lock : *list) {
      if (is_held_by(lock, creator, path)) found.push_back(&lock);
    }
  }
  return found;
}

void LockTable::set_known_content(std::string_view creator, std::string_view path, std::uint64_t content) {
  for (std::vector<Lock>* list : {&locks_, &ended_}) {
    for (Lock& lock : *list) {
      if (!is_held_by(lock, creator, path)) continue;
      lock.set_content(content);
      lock.clear_reserved_until_us();
    }
  }
}

std::string active_lock(const Lock& lock, std::string_view disk, WallMicros now) {
  const std::uint64_t seconds = (lock.expires_us() - std::min(now, lock.expires_us()) + 999'999) / 1'000'000;
  return fmt::format(
      "<D:activelock><D:locktype><D:write/></D:locktype><D:lockscope><D:{}/></D:lockscope><D:depth>{}</D:depth>{}"
      "<D:timeout>Second-{}</D:timeout><D:locktoken><D:href>{}</D:href></D:locktoken>"
      "<D:lockroot><D:href>{}</D:href></D:lockroot></D:activelock>",
      lock.shared() ? "shared" : "exclusive", lock.deep() ? "infinity" : "0", lock.owner(), seconds, lock.token(),
      href_of(disk, lock.root(), lock.is_folder()));
}

}  // namespace gabion::gateway::webdav
