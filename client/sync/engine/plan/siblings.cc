#include "client/sync/engine/plan/siblings.h"
#include <boost/container_hash/hash.hpp>
#include "client/sync/source.h"

namespace gabion::sync {
namespace {

constexpr int kCandidatesMax = 64;  // for one fingerprint

// Without a birth time, an inode number may be that of an earlier file.
bool is_unique(const Identity& identity) { return identity.inode != 0 && identity.birth_ns != 0; }

bool are_two_ends(const Transit& a, const Transit& b) {
  if ((a.stage == Transit::Stage::left) == (b.stage == Transit::Stage::left)) return false;
  if (is_unique(a.stamp.identity) && a.stamp.identity == b.stamp.identity) return true;
  if (is_stand_in(a.digest) || is_stand_in(b.digest)) return a.name == b.name && a.stamp.size == b.stamp.size;
  return a.digest.empty() || b.digest.empty() || a.digest == b.digest;
}

}  // namespace

// The most telling first. File systems and file managers round times.
std::vector<std::size_t> fingerprints_of(const std::string& name, const Stamp& stamp) {
  const auto hash = [](const auto&... parts) { return boost::hash_value(std::tie(parts...)); };
  std::vector<std::size_t> all;
  if (is_unique(stamp.identity)) all.push_back(hash(stamp.identity.inode, stamp.identity.birth_ns));
  all.push_back(hash(name, stamp.size, stamp.attributes.mtime_ns / 1'000'000'000));
  if (stamp.size != 0) all.push_back(hash(stamp.attributes.mtime_ns / 1000, stamp.size));
  return all;
}

Siblings::Member::Member(Siblings& all, DiskAddress address, std::function<void()> wake, TimePoint now)
    : all_(all), address_(std::move(address)), wake_(std::move(wake)), joined_at_(now) {
  const std::lock_guard lock(all_.mutex_);
  all_.members_.push_back(this);
  announce();
}

Siblings::Member::~Member() {
  const std::lock_guard lock(all_.mutex_);
  std::erase(all_.members_, this);
  announce();
}

void Siblings::Member::announce() const {
  ++all_.version_;
  wake_others();
}

void Siblings::Member::wake_others() const {
  for (const Member* other : all_.members_) {
    if (other != this) other->wake_();
  }
}

void Siblings::Member::publish(const News& news) {
  const std::lock_guard lock(all_.mutex_);
  bool is_new = !has_published_ || checked_at_ < std::min(asked_for_, news.checked_at);
  has_published_ = true;
  // That is no new version: a folder that waits would plan again, and so be busy again.
  if (std::exchange(is_busy_, news.is_busy) != news.is_busy) wake_others();
  checked_at_ = std::max(checked_at_, news.checked_at);
  synced_.insert(news.fingerprints.begin(), news.fingerprints.end());
  for (const auto& [key, transit] : news.transits) {
    is_new = true;
    if (const auto old = transits_.extract(key)) {
      for (const std::size_t each : fingerprints_of(old.mapped().name, old.mapped().stamp)) by_fingerprint_.erase({each, key});
    }
    if (!transit) continue;
    transits_.emplace(key, *transit);
    for (const std::size_t each : fingerprints_of(transit->name, transit->stamp)) by_fingerprint_.emplace(each, key);
  }
  if (is_new) announce();
}

std::optional<Transit> Siblings::Member::own(Key key) const {
  const std::lock_guard lock(all_.mutex_);
  const auto found = transits_.find(key);
  return found == transits_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<Key> Siblings::Member::own_keys() const {
  const std::lock_guard lock(all_.mutex_);
  std::vector<Key> keys;
  keys.reserve(transits_.size());
  for (const auto& [key, transit] : transits_) keys.push_back(key);
  return keys;
}

bool Siblings::Member::is_alone() const {
  const std::lock_guard lock(all_.mutex_);
  return all_.members_.size() == 1;
}

bool Siblings::Member::is_another_busy() const {
  const std::lock_guard lock(all_.mutex_);
  return std::ranges::any_of(all_.members_, [&](const Member* other) { return other != this && other->is_busy_; });
}

std::uint64_t Siblings::Member::version() const {
  const std::lock_guard lock(all_.mutex_);
  return all_.version_;
}

bool Siblings::Member::may_have_synced(const Transit& file, TimePoint now) const {
  const std::vector<std::size_t> fingerprints = fingerprints_of(file.name, file.stamp);
  const std::lock_guard lock(all_.mutex_);
  return std::ranges::any_of(all_.members_, [&](const Member* other) {
    if (other == this) return false;
    if (!other->has_published_) return now < other->joined_at_ + kPatience;
    return std::ranges::any_of(fingerprints, [&](std::size_t each) { return other->synced_.contains(each); });
  });
}

std::optional<Transit> Siblings::Member::counterpart(const Transit& file) const {
  const std::lock_guard lock(all_.mutex_);
  for (const std::size_t fingerprint : fingerprints_of(file.name, file.stamp)) {
    for (const Member* other : all_.members_) {
      if (other == this) continue;
      auto next = other->by_fingerprint_.lower_bound({fingerprint, 0});
      for (int i = 0; i < kCandidatesMax && next != other->by_fingerprint_.end() && next->first == fingerprint; ++i, ++next) {
        if (const Transit& candidate = other->transits_.at(next->second); are_two_ends(file, candidate)) return candidate;
      }
    }
  }
  return std::nullopt;
}

bool Siblings::Member::have_checked(TimePoint time, TimePoint now) {
  const std::lock_guard lock(all_.mutex_);
  bool have_all = true;
  for (Member* other : all_.members_) {
    if (other == this || time <= other->checked_at_ || std::max(time, other->joined_at_) + kPatience <= now) continue;
    have_all = false;
    if (other->asked_for_ < time) other->wake_();
    other->asked_for_ = std::max(other->asked_for_, time);
  }
  return have_all;
}

}  // namespace gabion::sync
