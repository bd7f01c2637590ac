#include "client/sync/platform/waker.h"
#include <algorithm>
#include <vector>
#include "client/sync/platform/windows/win32.h"

namespace gabion::sync {

Waker::Waker() : event_(make_event()) {}

void Waker::wake() const { SetEvent(event_.get()); }

std::array<bool, 2> Waker::wait(Duration limit, std::array<NativeHandle, 2> others) const {
  const auto bounded = std::chrono::ceil<std::chrono::milliseconds>(std::clamp<Duration>(limit, {}, std::chrono::hours(1)));
  std::vector<HANDLE> watched = {others[0], others[1], event_.get()};
  std::erase(watched, kNoHandle);
  const DWORD first = WaitForMultipleObjects(watched.size(), watched.data(), FALSE, bounded.count());
  if (first >= watched.size()) return {false, false};
  ResetEvent(event_.get());
  return {watched[first] == others[0], watched[first] == others[1]};
}

}  // namespace gabion::sync
