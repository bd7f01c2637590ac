// Waker lets one thread wait for a wake-up, other handles or a time limit. wake() is thread-safe.
#pragma once

#include <array>

#include "client/sync/platform/handle.h"
#include "common/clock.h"

namespace gabion::sync {

class Waker {
 public:
  Waker();
  void wake() const;
  // Returns which of `others` are ready. kNoHandle is skipped.
  std::array<bool, 2> wait(Duration limit, std::array<NativeHandle, 2> others = {kNoHandle, kNoHandle}) const;

 private:
  FileHandle event_;
};

}  // namespace gabion::sync
