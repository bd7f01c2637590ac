#include "common/time_judge.h"

#include <algorithm>
#include <cstdlib>

namespace gabion {
namespace {

constexpr std::int64_t kDailyDriftMax = 60'000'000;

std::int64_t judged_micros(Duration span) { return span / std::chrono::microseconds(1); }
bool is_jump(std::int64_t offset) { return std::abs(offset) > TimeJudge::kDay; }

}  // namespace

std::int64_t TimeJudge::offset(Reading reading) const {
  const std::int64_t reference = reference_;
  if (reference <= kDoubted) return 0;
  return static_cast<std::int64_t>(reading.wall) - reference - judged_micros(reading.now.time_since_epoch());
}

std::int64_t TimeJudge::jump(Reading reading) const {
  const std::int64_t ahead = offset(reading);
  return is_jump(ahead) ? ahead : 0;
}

WallMicros TimeJudge::believed(Reading reading) const {
  if (reference_ == kDoubted) return 0;
  return reading.wall - static_cast<WallMicros>(std::max<std::int64_t>(jump(reading), 0));
}

WallMicros TimeJudge::behind(Reading reading) const {
  return static_cast<WallMicros>(std::max<std::int64_t>(-offset(reading), 0));
}

void TimeJudge::begin_period(Reading reading) {
  since_ = reading.now;
  lasting_offset_ = offset(reading);
}

void TimeJudge::restore(const Memory& memory, Reading reading) {
  const std::lock_guard lock(mutex_);
  reference_ = static_cast<std::int64_t>(memory.believed) - judged_micros(reading.now.time_since_epoch());
  // The time for which a node was off cannot be measured, so up to a day of it is believed at once.
  if (!is_jump(offset(reading))) reference_ += std::max<std::int64_t>(offset(reading), 0);
  begin_period(reading);
  const bool is_same_jump = jump(reading) != 0 && !is_jump(static_cast<std::int64_t>(reading.wall - memory.wall));
  if (is_same_jump) since_ -= std::chrono::microseconds(memory.jump_lasted);
}

void TimeJudge::observe(Reading reading) {
  const std::lock_guard lock(mutex_);
  if (reference_ <= kDoubted) return;
  const std::int64_t ahead = offset(reading);
  if (is_jump(ahead) && is_jump(ahead - lasting_offset_)) return begin_period(reading);
  lasting_offset_ = std::clamp(ahead, std::min<std::int64_t>(lasting_offset_, 0), std::max<std::int64_t>(lasting_offset_, 0));
  if (judged_micros(reading.now - since_) < kDay) return;
  if (lasting_offset_ >= -kDailyDriftMax) reference_ += lasting_offset_;
  begin_period(reading);
}

TimeJudge::Memory TimeJudge::memory(Reading reading) const {
  const std::lock_guard lock(mutex_);
  const std::int64_t ahead = jump(reading);
  const bool has_lasted = ahead != 0 && !is_jump(ahead - lasting_offset_);
  const WallMicros reached = ahead > 0 ? reading.wall - static_cast<WallMicros>(ahead) : reading.wall + behind(reading);
  return {reached, reading.wall, has_lasted ? judged_micros(reading.now - since_) : 0};
}

WallMicros jumped_back(const Clock& clock) {
  const WallMicros behind = clock.behind();
  return is_jump(static_cast<std::int64_t>(behind)) ? behind : 0;
}

Result<WallMicros> start_of_retention(const Clock& clock) {
  const WallMicros behind = clock.behind();
  if (!is_jump(static_cast<std::int64_t>(behind))) return clock.wall() + behind;
  return Error(Errc::unavailable, "the server's clock has jumped back, so no retention or waiting period can begin");
}

}  // namespace gabion
