#include "common/stop_flag.h"

#include <utility>

#include "common/async.h"

namespace gabion {

void StopFlag::set() {
  set_.store(true);
  wake();
}

void StopFlag::wake() {
  const std::lock_guard lock(mutex_);
  woken_ = true;
  for (const auto& sleeper : sleepers_) sleeper->set();
}

task<void> StopFlag::sleep(Clock& clock, Duration duration) {
  const auto event = std::make_shared<Event>();
  {
    const std::lock_guard lock(mutex_);
    if (is_set() || std::exchange(woken_, false)) co_return;
    sleepers_.push_back(event);
  }
  co_await clock.wait(event, duration);
  const std::lock_guard lock(mutex_);
  woken_ = false;
  std::erase(sleepers_, event);
}

}  // namespace gabion
