#include "client/sync/platform/waker.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <chrono>

#include "common/check.h"

namespace gabion::sync {

Waker::Waker() : event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  GABION_CHECK(event_.get() >= 0, "the process must be able to open an eventfd");
}

void Waker::wake() const { ::eventfd_write(event_.get(), 1); }

std::array<bool, 2> Waker::wait(Duration limit, std::array<NativeHandle, 2> others) const {
  const auto bounded = std::chrono::ceil<std::chrono::milliseconds>(std::clamp<Duration>(limit, {}, std::chrono::hours(1)));
  std::array<pollfd, 3> watched = {{{others[0], POLLIN, 0}, {others[1], POLLIN, 0}, {event_.get(), POLLIN, 0}}};
  ::poll(watched.data(), watched.size(), static_cast<int>(bounded.count()));
  eventfd_t count = 0;
  if (watched[2].revents != 0) ::eventfd_read(event_.get(), &count);
  return {watched[0].revents != 0, watched[1].revents != 0};
}

}  // namespace gabion::sync
