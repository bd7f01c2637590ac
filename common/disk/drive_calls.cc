#include "common/disk/drive_calls.h"

#include <algorithm>

namespace gabion {

bool DriveCalls::enter(std::shared_ptr<Call> call) {
  const std::lock_guard lock(mutex_);
  if (error_) return false;
  call->place = calls_.size();
  calls_.push_back(std::move(call));
  return true;
}

void DriveCalls::begin(Call& call) {
  const std::lock_guard lock(mutex_);
  call.began = clock_.now();
}

void DriveCalls::take_time(Call& call) {
  const std::lock_guard lock(mutex_);
  call.began.reset();
}

bool DriveCalls::end(Call& call) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(call.over, true)) {
    --abandoned_;
    return false;
  }
  std::swap(calls_[call.place], calls_.back());
  calls_[call.place]->place = call.place;
  calls_.pop_back();
  return true;
}

bool DriveCalls::overdue(Duration patience) const {
  const std::lock_guard lock(mutex_);
  const TimePoint latest = clock_.now() - patience;
  return std::any_of(calls_.begin(), calls_.end(), [latest](const auto& call) { return call->began && *call->began < latest; });
}

void DriveCalls::give_up(Error why) {
  std::vector<std::shared_ptr<Call>> waiting;
  {
    const std::lock_guard lock(mutex_);
    if (error_) return;
    error_ = std::move(why);
    waiting.swap(calls_);
    abandoned_ += waiting.size();
    for (const auto& call : waiting) call->over = true;
  }
  for (const auto& call : waiting) call->done.set();
}

bool DriveCalls::given_up() const {
  const std::lock_guard lock(mutex_);
  return error_.has_value();
}

bool DriveCalls::hangs() const {
  const std::lock_guard lock(mutex_);
  return abandoned_ != 0;
}

void DriveCalls::resume() {
  const std::lock_guard lock(mutex_);
  if (abandoned_ == 0) error_.reset();
}

Error DriveCalls::error() const {
  const std::lock_guard lock(mutex_);
  return error_.value_or(Error(Errc::unavailable, "the drive did not respond in time"));
}

}  // namespace gabion
