#include "client/sync/remote/traffic.h"

#include <algorithm>
#include <chrono>

namespace gabion::sync::remote {

void Traffic::set_limit(Direction direction, std::uint64_t bytes_per_second) {
  const std::lock_guard lock(mutex_);
  if (flow(direction).limit == bytes_per_second) return;
  flow(direction).limit = bytes_per_second;
  flow(direction).booked_until = TimePoint();
}

std::uint64_t Traffic::bytes(Direction direction) const {
  const std::lock_guard lock(mutex_);
  return flow(direction).bytes;
}

void Traffic::count(Direction direction, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  flow(direction).bytes += bytes;
}

std::size_t Traffic::portion(Direction direction, std::size_t wanted) const {
  constexpr std::uint64_t kTurnsPerSecond = 20;
  const std::lock_guard lock(mutex_);
  const std::uint64_t limit = flow(direction).limit;
  return limit == 0 ? wanted : std::min<std::uint64_t>(wanted, limit / kTurnsPerSecond + 1);
}

void Traffic::await_turn(Direction direction, std::uint64_t bytes, const std::function<bool(Duration)>& sleep) {
  constexpr Duration kBurst = std::chrono::milliseconds(50);  // makes up for sleeps that end late
  constexpr Duration kRecheck = std::chrono::milliseconds(200);
  std::unique_lock lock(mutex_);
  Flow& shared = flow(direction);
  const std::uint64_t limit = shared.limit;
  if (limit == 0) return;
  const std::chrono::duration<double> cost(static_cast<double>(bytes) / static_cast<double>(limit));
  const TimePoint turn = std::max(shared.booked_until, clock_.now() - kBurst);
  shared.booked_until = turn + std::chrono::duration_cast<Duration>(cost);
  while (shared.limit == limit) {
    const Duration left = turn - clock_.now();
    lock.unlock();
    if (left <= Duration::zero() || !sleep(std::min(left, kRecheck))) return;
    lock.lock();
  }
}

}  // namespace gabion::sync::remote
