#include "gateway/data/read_timing.h"

#include <algorithm>

namespace gabion::gateway::data {
namespace {

constexpr Duration kSilentDrive = std::chrono::milliseconds(200);
constexpr int kStuckAverages = 4;

}  // namespace

void ReadTiming::learn(const DriveId& drive, std::size_t bytes, Duration latency) {
  const std::lock_guard lock(mutex_);
  silent_since_.erase(drive);
  OfSize& known = sizes_[size_class(bytes)];
  known.credit = std::min(known.credit + 1, kHedgesSaved * kReadsPerHedge);
  // One read that hung must not count for more than a few.
  const Duration sample = std::min(latency, std::max(most_, kStuckAverages * known.average));
  known.average = known.average == Duration::zero() ? sample : known.average + (sample - known.average) / 8;
  // A step up for each sample above the estimate, a hundredth of it down for each below: settles where one in a hundred is above.
  const Duration step = std::max<Duration>(known.p99 / 8, std::chrono::microseconds(10));
  known.p99 = latency > known.p99 ? std::min(known.p99 + step, latency) : std::max(known.p99 - step / 100, Duration::zero());
}

Duration ReadTiming::delay(std::size_t bytes) const {
  const std::lock_guard lock(mutex_);
  const OfSize& known = sizes_[size_class(bytes)];
  return std::clamp(2 * std::max(known.p99, known.average), least_, most_);
}

bool ReadTiming::take_hedge(const DriveId& drive, std::size_t bytes, TimePoint started, TimePoint now) {
  const std::lock_guard lock(mutex_);
  OfSize& known = sizes_[size_class(bytes)];
  const TimePoint silent_since = silent_since_.try_emplace(drive, now).first->second;
  if (now - silent_since >= kSilentDrive || now - started >= std::max(most_, kStuckAverages * known.average)) return true;
  if (known.credit < kReadsPerHedge) return false;
  known.credit -= kReadsPerHedge;
  return true;
}

Duration ReadTiming::large_latency() const {
  const std::lock_guard lock(mutex_);
  return sizes_.back().average;
}

}  // namespace gabion::gateway::data
