// Waker lets one thread wait for a wake-up, other descriptors or a time limit. wake() is thread-safe.
#pragma once

#include <array>

#include "client/sync/platform/descriptor.h"
#include "common/clock.h"

namespace gabion::sync::app {

class Waker {
 public:
  Waker();
  void wake() const;
  // Returns which of `others` are readable. A negative descriptor is skipped.
  std::array<bool, 2> wait(Duration limit, std::array<int, 2> others = {-1, -1}) const;

 private:
  FileHandle event_;
};

}  // namespace gabion::sync::app
