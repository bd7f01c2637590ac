#include "client/sync/engine/delete_guard.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "common/planted_bugs.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr WallMicros kGuardPeriod = 600ull * 1000 * 1000;
constexpr std::uint64_t kGuardPercent = 5;
constexpr std::size_t kExaminedMax = 1000;
constexpr std::size_t kRevertsKept = 8;

}  // namespace

DeleteGuard::DeleteGuard(Store& store, GitActivity& git, const Clock& clock, Queue queue, std::uint64_t deletes_max)
    : store_(store),
      clock_(clock),
      queue_(queue),
      deletes_max_(deletes_max),
      name_(queue == Queue::gone_locally ? "remote_deletes" : "local_deletes"),
      saved_(store_.setting(name_)),
      saved_reverts_(store_.setting(name_ + " reverted")),
      git_(git) {
  for (const std::string_view word : split(saved_reverts_, ' ')) {
    const std::uint64_t number = parse_u64(word).value_or(0);
    if (reverted_at_ != 0) reverted_.insert(static_cast<Key>(number));
    if (reverted_at_ == 0) reverted_at_ = number;
  }
  const auto fields = split(saved_, ' ');
  if (fields.size() != 4) return;
  since_ = parse_u64(fields[0]).value_or(0);
  done_ = parse_u64(fields[1]).value_or(0);
  approved_ = parse_u64(fields[2]).value_or(0);
  holds_ = fields[3] == "1";
}

void DeleteGuard::review() {
  const std::uint64_t waiting = store_.size_of(queue_).items;
  approved_ = std::min(approved_, waiting);
  // Time does not lift a hold: otherwise a slow deletion would get through in portions.
  if (!holds_ && since_ + kGuardPeriod < clock_.wall()) done_ = 0;
  if (!holds_ && reverted_at_ + kGuardPeriod < clock_.wall()) reverted_.clear();
  if (arrived_at_ + kGuardPeriod < clock_.wall()) arrivals_.clear();
  holds_ = waiting > approved_ && (is_mass(waiting) || looks_like_old_copy()) && !planted(Bug::sync_no_delete_guard);
  if (!holds_) mass_size_ = 0;
}

bool DeleteGuard::is_mass(std::uint64_t waiting) {
  if (done_ + waiting - approved_ <= deletes_max_) return false;
  const std::uint64_t limit = std::max(deletes_max_, (store_.size() + done_) * kGuardPercent / 100);
  const std::uint64_t allowed = approved_ + limit - std::min(limit, done_);
  if (waiting <= allowed) return false;
  if (std::exchange(git_version_, git_.version()) == git_.version() && waiting == mass_size_) return true;
  std::uint64_t counted = 0;
  for (auto page = store_.queued(queue_, 0, kExaminedMax); !page.empty() && counted <= allowed;
       page = store_.queued(queue_, page.back()->key, kExaminedMax)) {
    for (const ItemPtr& item : page) counted += git_.explains(*item) ? 0 : 1;
  }
  mass_size_ = counted > allowed ? waiting : 0;
  return counted > allowed;
}

// One file may be reverted on purpose. Not so with a second one, or while files disappear.
// If their folder was renamed since the copy was made, the old files are new ones beside the deleted.
bool DeleteGuard::looks_like_old_copy() {
  std::set<Key> reverted = reverted_;
  std::vector<Key> superseded;
  bool has_reverted = false, has_deleted = false;
  for (const ItemPtr& item : store_.queued(queue_, 0, kExaminedMax)) {
    if (has_older_namesake(*item)) superseded.push_back(item->key);
    (is_reverted(*item) ? has_reverted : has_deleted) = true;
    if (is_reverted(*item)) reverted.insert(item->key);
  }
  if (superseded.size() > 1) {
    for (const Key key : superseded) count_revert(key);
    return true;
  }
  if (!has_reverted) return false;
  store_.for_children(Side::local, kMissing, [&](const ItemPtr&) {
    has_deleted = true;
    return false;
  });
  return has_deleted || reverted.size() > 1;
}

bool DeleteGuard::has_older_namesake(const Item& item) const {
  if (item.local || !item.synced || item.kind != Kind::file) return false;
  const auto found = arrivals_.find(item.synced->place.name);
  return reverted_.contains(item.key) || (found != arrivals_.end() && found->second < item.synced->local_attributes.mtime_ns);
}

void DeleteGuard::note_arrival(const Local& local) {
  if (!has_copied_time(local.stamp) || arrivals_.size() == kExaminedMax) return;
  // The latest, since files of one name in several folders may all have been moved.
  std::int64_t& latest = arrivals_[local.place.name];
  latest = std::max(latest, local.stamp.attributes.mtime_ns);
  arrived_at_ = clock_.wall();
}

void DeleteGuard::count_revert(Key key) {
  if (approved_ > 0 || reverted_.size() == kRevertsKept || !reverted_.insert(key).second) return;
  reverted_at_ = clock_.wall();
}

void DeleteGuard::count_deletion(const Item& item) {
  if (approved_ > 0) {
    --approved_;
  } else if (!git_.explains(item) && done_++ == 0) {
    since_ = clock_.wall();
  }
}

void DeleteGuard::approve() {
  approved_ = store_.size_of(queue_).items;
  done_ = 0;
  reverted_.clear();
  arrivals_.clear();
  holds_ = false;
}

void DeleteGuard::save() {
  const std::string reverts = reverted_.empty() ? "" : fmt::format("{} {}", reverted_at_, fmt::join(reverted_, " "));
  if (std::exchange(saved_reverts_, reverts) != reverts) store_.set(name_ + " reverted", reverts);
  std::string state = fmt::format("{} {} {} {:d}", since_, done_, approved_, holds_);
  if (state == saved_) return;
  store_.set(name_, state);
  saved_ = std::move(state);
}

}  // namespace gabion::sync
