#include "common/net/resolver.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <system_error>
#include <thread>

#include "common/use_task.h"

namespace gabion::net {
namespace {

constexpr Duration kFirstLookupPoll = std::chrono::microseconds(250);
constexpr Duration kLookupPollMax = std::chrono::milliseconds(10);

Error unresolved(const std::string& host, const std::string& cause) {
  return {Errc::unavailable, "cannot resolve " + host + ": " + cause};
}

bool has_answered(const std::shared_future<Result<Addresses>>& answer) {
  return answer.wait_for(Duration::zero()) == std::future_status::ready;
}

}  // namespace

Result<Addresses> look_up_host(const std::string& host) {
  asio::io_context unused;  // it opens no descriptor for a blocking lookup
  boost::system::error_code error;
  Addresses addresses;
  for (const auto& entry : asio::ip::tcp::resolver(unused).resolve(host, "0", error)) {
    addresses.push_back(entry.endpoint().address());
  }
  if (error) return unresolved(host, error.message());
  return addresses;
}

Result<Resolver::Answer> Resolver::start_or_join(const std::string& host) {
  const std::lock_guard lock(mutex_);
  std::erase_if(pending_, [](const auto& entry) { return has_answered(entry.second); });
  if (const auto found = pending_.find(host); found != pending_.end()) return found->second;
  std::packaged_task<Result<Addresses>(const std::string&)> lookup(look_up_);
  const Answer answer = lookup.get_future().share();
  try {
    std::thread(std::move(lookup), host).detach();
  } catch (const std::system_error& failure) {
    return unresolved(host, failure.what());
  }
  return pending_[host] = answer;
}

task<Result<Addresses>> Resolver::resolve(std::string host, const Clock& clock, TimePoint deadline) {
  boost::system::error_code is_name;
  if (const auto address = asio::ip::make_address(host, is_name); !is_name) co_return Addresses{address};
  CO_TRY(const Answer answer, start_or_join(host));
  // The thread cannot wake the caller, whose executor may be gone when the answer comes.
  asio::steady_timer timer(co_await asio::this_coro::executor);
  for (Duration pause = kFirstLookupPoll; !has_answered(answer); pause = std::min(2 * pause, kLookupPollMax)) {
    if (clock.now() >= deadline) co_return unresolved(host, "no answer in time");
    timer.expires_after(pause);
    boost::system::error_code ignored;  // nothing cancels the timer
    co_await timer.async_wait(asio::redirect_error(use_task, ignored));
  }
  co_return answer.get();
}

}  // namespace gabion::net
