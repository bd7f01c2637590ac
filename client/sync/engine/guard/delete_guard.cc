#include "client/sync/engine/guard/delete_guard.h"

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
constexpr std::size_t kRevertsMax = 10;

}  // namespace

DeleteGuard::DeleteGuard(Store& store, GitActivity& git, const Clock& clock, Queue queue, std::uint64_t deletes_max)
    : store_(store),
      clock_(clock),
      queue_(queue),
      deletes_max_(deletes_max),
      name_(queue == Queue::gone_locally ? Setting::remote_deletes : Setting::local_deletes),
      saved_(store_.setting(name_)),
      git_(git) {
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

bool DeleteGuard::looks_like_old_copy() {
  const auto is_uncounted = [&](const ItemPtr& item) { return is_reverted(*item) && !reverted_.contains(item->key); };
  const auto waiting = static_cast<std::size_t>(std::ranges::count_if(store_.queued(queue_, 0, kExaminedMax), is_uncounted));
  return waiting != 0 && reverted_.size() + waiting > kRevertsMax;
}

void DeleteGuard::count_revert(Key key) {
  if (approved_ > 0 || !reverted_.insert(key).second) return;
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
  holds_ = false;
}

void DeleteGuard::save() {
  std::string state = fmt::format("{} {} {} {:d}", since_, done_, approved_, holds_);
  if (state == saved_) return;
  store_.set(name_, state);
  saved_ = std::move(state);
}

}  // namespace gabion::sync
