#include "common/net/udp.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/redirect_error.hpp>

#include "common/use_task.h"

namespace gabion::net {

using boost::asio::ip::udp;

task<Result<void>> send_datagrams(std::string host, std::uint16_t port, std::vector<std::string> datagrams) {
  auto executor = co_await asio::this_coro::executor;
  boost::system::error_code error;
  udp::resolver resolver(executor);
  const auto addresses =
      co_await resolver.async_resolve(host, std::to_string(port), asio::redirect_error(use_task, error));
  if (error || addresses.empty()) co_return Error(Errc::unavailable, "cannot resolve " + host + ": " + error.message());
  udp::socket socket(executor);
  const udp::endpoint receiver = addresses.begin()->endpoint();
  socket.open(receiver.protocol(), error);
  for (std::size_t i = 0; i < datagrams.size() && !error; ++i) {
    co_await socket.async_send_to(asio::buffer(datagrams[i]), receiver, asio::redirect_error(use_task, error));
  }
  if (error) co_return Error(Errc::unavailable, "cannot send to " + host + ": " + error.message());
  co_return Result<void>();
}

}  // namespace gabion::net
