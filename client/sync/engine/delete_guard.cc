#include "client/sync/engine/delete_guard.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/planted_bugs.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr WallMicros kGuardPeriod = 600ull * 1000 * 1000;
constexpr std::uint64_t kGuardPercent = 5;

}  // namespace

DeleteGuard::DeleteGuard(Store& store, const Clock& clock, Queue queue, std::uint64_t deletes_max)
    : store_(store),
      clock_(clock),
      queue_(queue),
      deletes_max_(deletes_max),
      name_(queue == Queue::gone_locally ? "remote_deletes" : "local_deletes"),
      saved_(store.setting(name_)) {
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
  const std::uint64_t total = done_ + waiting - approved_;
  const bool is_mass = total > deletes_max_ && total * 100 > (store_.size() + done_) * kGuardPercent;
  holds_ = waiting > approved_ && (is_mass || looks_like_old_copy()) && !planted(Bug::sync_no_delete_guard);
}

// One file may be reverted on purpose. Not so with a second one, or while files disappear.
bool DeleteGuard::looks_like_old_copy() const {
  constexpr std::size_t kExaminedMax = 1000;
  std::set<Key> reverted = reverted_;
  bool has_reverted = false, has_deleted = false;
  for (const ItemPtr& item : store_.queued(queue_, 0, kExaminedMax)) {
    (is_reverted(*item) ? has_reverted : has_deleted) = true;
    if (is_reverted(*item)) reverted.insert(item->key);
  }
  if (!has_reverted) return false;
  store_.for_children(Side::local, kMissing, [&](const ItemPtr&) {
    has_deleted = true;
    return false;
  });
  return has_deleted || reverted.size() > 1;
}

void DeleteGuard::count_revert(Key key) {
  if (approved_ > 0) return;
  reverted_.insert(key);
  reverted_at_ = clock_.wall();
}

void DeleteGuard::count_deletion() {
  if (approved_ > 0) {
    --approved_;
  } else if (done_++ == 0) {
    since_ = clock_.wall();
  }
}

void DeleteGuard::approve() {
  approved_ = store_.size_of(queue_).items;
  done_ = 0;
  reverted_.clear();
  holds_ = false;
}

void DeleteGuard::save() {
  std::string state = fmt::format("{} {} {} {:d}", since_, done_, approved_, holds_);
  if (state == saved_) return;
  store_.set(name_, state);
  saved_ = std::move(state);
}

}  // namespace gabion::sync
