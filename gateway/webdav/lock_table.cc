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

}  // namespace

std::optional<LockTable> LockTable::decode(std::string_view page, WallMicros now) {
  LockPage stored;
  if (!stored.ParseFromArray(page.data(), static_cast<int>(page.size()))) return std::nullopt;
  LockTable table;
  for (Lock& lock : *stored.mutable_locks()) {
    // A lock that was granted while the clock was ahead must not last until that time.
    const bool is_live = lock.expires_us() > now && lock.expires_us() - now <= 2 * kLockSecondsMax * 1'000'000;
    if (is_live) table.locks_.push_back(std::move(lock));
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
  return page.SerializeAsString();
}

void LockTable::confine(std::string folder, std::string_view file) {
  folder_ = std::move(folder);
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
  const auto place = std::ranges::upper_bound(locks_, root_of(lock), {}, root_of);
  locks_.insert(place, std::move(lock));
}

void LockTable::remove(std::string_view token) {
  std::erase_if(locks_, [&](const Lock& lock) { return lock.token() == token; });
}

void LockTable::remove_tree(std::string_view path, bool itself) {
  std::erase_if(locks_, [&](const Lock& lock) { return is_below(lock.root(), path) || (itself && lock.root() == path); });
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
