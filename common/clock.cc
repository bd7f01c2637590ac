#include "common/clock.h"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <algorithm>

#include "common/async.h"

namespace gabion {

task<void> Clock::wait(std::shared_ptr<Event> event, Duration duration) {
  constexpr Duration kLook = std::chrono::milliseconds(20);
  for (Duration left = duration; left > Duration::zero() && !event->take(); left -= kLook) co_await sleep(std::min(left, kLook));
}

task<void> RealClock::sleep(Duration duration) {
  asio::steady_timer timer(co_await asio::this_coro::executor, duration);
  boost::system::error_code ignored;  // a cancelled wait simply returns early
  co_await timer.async_wait(asio::redirect_error(use_task, ignored));
}

task<void> RealClock::wait(std::shared_ptr<Event> event, Duration duration) {
  asio::steady_timer timer(co_await asio::this_coro::executor, duration);
  timer.async_wait([event](const boost::system::error_code& cancelled) {
    if (!cancelled) event->set();
  });
  co_await event->wait();
}

}  // namespace gabion
