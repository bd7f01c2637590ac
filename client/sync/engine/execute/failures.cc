#include "client/sync/engine/execute/failures.h"

#include <algorithm>
#include <boost/container_hash/hash.hpp>

namespace gabion::sync {
namespace {

constexpr std::size_t kProblemsShown = 100;
constexpr unsigned kQuietConflicts = 5;
constexpr Duration kFirstConflictRetry = std::chrono::milliseconds(150);
constexpr Duration kConflictRetryMax = std::chrono::seconds(10);
constexpr Duration kFirstFailureRetry = std::chrono::seconds(2);
constexpr Duration kFailureRetryMax = std::chrono::minutes(5);

// Changes when either side does.
std::size_t state_hash(const Item& item) {
  std::size_t hash = 0;
  if (item.remote) boost::hash_combine(hash, item.remote->revision);
  if (item.local) {
    boost::hash_combine(hash, item.local->place.parent);
    boost::hash_combine(hash, item.local->place.name);
    boost::hash_combine(hash, item.local->stamp.ctime_ns);
  }
  return hash;
}

}  // namespace

void add_problem(Problems& problems, const Tree& tree, const Item& item, std::string_view reason, Hold hold) {
  if (problems.count++ < kProblemsShown) problems.first.push_back({tree.shown_path(item), std::string(reason), hold});
}

void Failures::add(const Item& item, const Error& error, Cause cause) {
  if (entries_.empty()) reasons_.clear();
  Failure& failure = entries_[item.key];
  failure.reason = &*reasons_.insert(error.message).first;
  failure.state = state_hash(item);
  failure.cause = cause;
  failure.is_conflict = error.code == Errc::conflict;
  failure.is_exhausted = error.code == Errc::exhausted;
  const Duration first = failure.is_conflict ? kFirstConflictRetry : kFirstFailureRetry;
  const Duration delay = first * (1 << std::min(failure.attempts++, 16u));
  failure.retry_at = clock_.now() + std::min(delay, failure.is_conflict ? kConflictRetryMax : kFailureRetryMax);
}

void Failures::clear() { entries_.clear(); }

std::optional<Failures::Retry> Failures::find(const Item& item) const {
  const auto found = entries_.find(item.key);
  if (found == entries_.end()) return std::nullopt;
  const Failure& failure = found->second;
  const bool is_shown = !failure.is_conflict || failure.attempts > kQuietConflicts;
  // A file that is written all the time keeps its delay.
  if (failure.state != state_hash(item) && !(failure.is_conflict && is_shown)) return std::nullopt;
  return Retry{failure.retry_at,
               is_shown,
               *failure.reason,
               failure.cause == Cause::forbidden,
               failure.is_conflict && failure.cause == Cause::local,
               failure.is_exhausted};
}

}  // namespace gabion::sync
