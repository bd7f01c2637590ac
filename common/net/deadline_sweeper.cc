#include "common/net/deadline_sweeper.h"

#include <algorithm>

#include "common/async.h"
#include "common/check.h"

namespace gabion::net {

DeadlineTarget::DeadlineTarget(DeadlineSweeper& sweeper)
    : sweeper_(sweeper), position_(sweeper.targets_.size()) {
  sweeper.targets_.push_back(this);
}

DeadlineTarget::~DeadlineTarget() {
  auto& targets = sweeper_.targets_;
  targets[position_] = targets.back();
  targets[position_]->position_ = position_;
  targets.pop_back();
}

TimePoint DeadlineTarget::now() const { return sweeper_.clock_.now(); }

void DeadlineTarget::start_deadline(TimePoint deadline) {
  deadline_ = deadline;
  expired_ = false;
  if (deadline >= sweeper_.earliest_) return;
  sweeper_.earliest_ = deadline;
  sweeper_.wake_->set();
}

DeadlineSweeper::DeadlineSweeper(Clock& clock, Duration interval)
    : clock_(clock), interval_(interval), wake_(std::make_shared<Event>()) {}

DeadlineSweeper::~DeadlineSweeper() {
  GABION_CHECK(targets_.empty(), "a stream outlives its deadline sweeper");
}

task<void> DeadlineSweeper::run() {
  constexpr Duration kPauseMax = std::chrono::minutes(1);
  for (TimePoint swept = clock_.now(); !stopped_;) {
    const TimePoint now = clock_.now(), due = std::max(earliest_, swept + interval_);
    if (now < due) {
      co_await clock_.wait(wake_, std::min<Duration>(due - now, kPauseMax));
    } else {
      sweep(now);
      swept = now;
    }
  }
}

void DeadlineSweeper::stop() {
  stopped_ = true;
  wake_->set();
}

void DeadlineSweeper::sweep(TimePoint now) {
  earliest_ = TimePoint::max();
  for (DeadlineTarget* target : targets_) {
    if (target->expired_) continue;
    if (target->deadline_ > now) {
      earliest_ = std::min(earliest_, target->deadline_);
      continue;
    }
    target->expired_ = true;
    target->expire();
  }
}

}  // namespace gabion::net
