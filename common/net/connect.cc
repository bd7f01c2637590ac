#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstring>

#include "common/net/resolver.h"
#include "common/net/tcp.h"
#include "common/use_task.h"

namespace gabion::net {
namespace {

using boost::asio::ip::tcp;

std::string to_text(const tcp::endpoint& endpoint) {
  const auto address = endpoint.address();
  const std::string host = address.is_v6() ? "[" + address.to_string() + "]" : address.to_string();
  return host + ":" + std::to_string(endpoint.port());
}

// Addresses for special purposes (RFC 6890) that lead to this machine, its own networks or nowhere.
bool is_public(const asio::ip::address_v4& address) {
  struct Block {
    std::uint32_t first;
    int bits;
  };
  static constexpr Block kSpecial[] = {
      {0x00000000, 8},  {0x0a000000, 8},  {0x64400000, 10}, {0x7f000000, 8},  {0xa9fe0000, 16}, {0xac100000, 12},
      {0xc0000000, 24}, {0xc0000200, 24}, {0xc0a80000, 16}, {0xc6120000, 15}, {0xc6336400, 24}, {0xcb007100, 24},
      {0xe0000000, 4},  {0xf0000000, 4}};
  const std::uint32_t number = address.to_uint();
  return std::none_of(std::begin(kSpecial), std::end(kSpecial),
                      [&](const Block& block) { return (number ^ block.first) >> (32 - block.bits) == 0; });
}

bool is_public(const asio::ip::address& address) {
  if (address.is_v4()) return is_public(address.to_v4());
  // Of IPv6 only 2000::/3 is the internet's; 2001::/23, 2001:db8::/32 and 2002::/16 in it wrap or document other addresses.
  const auto bytes = address.to_v6().to_bytes();
  const unsigned first = bytes[0] << 8 | bytes[1];
  const unsigned second = bytes[2] << 8 | bytes[3];
  const bool special = first == 0x2002 || (first == 0x2001 && (second < 0x0200 || second == 0x0db8));
  return first >> 13 == 1 && !special;
}

}  // namespace

bool is_within(Reach reach, const sockaddr* address) {
  if (reach == Reach::everywhere) return true;
  if (address->sa_family != AF_INET && address->sa_family != AF_INET6) return false;
  tcp::endpoint endpoint;
  std::memcpy(endpoint.data(), address, address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
  return is_public(endpoint.address());
}

task<Result<SocketHandle>> connect_socket(std::string host, std::uint16_t port, Clock& clock,
                                          TimePoint deadline, Reach reach) {
  auto executor = co_await asio::this_coro::executor;
  boost::system::error_code error;
  static Resolver resolver;
  CO_TRY(const Addresses addresses, co_await resolver.resolve(host, clock, deadline));

  Error last(Errc::unavailable, host + " has no address");
  auto untried = static_cast<Duration::rep>(addresses.size());
  for (const auto& address : addresses) {
    const tcp::endpoint endpoint(address, port);
    const Duration share = (deadline - clock.now()) / untried--;
    if (!is_within(reach, endpoint.data())) {
      last = Error(Errc::denied, host + " is not a public address");
      continue;
    }
    if (clock.now() >= deadline) co_return Error(Errc::deadline, "no connection to " + host + " in time");
    auto socket = std::make_shared<tcp::socket>(executor);
    // One timer for each attempt: connecting is rare, and its deadline should not wait for a sweep.
    asio::steady_timer timer(executor);
    if (deadline != TimePoint::max()) {
      timer.expires_after(share);
      timer.async_wait([socket](boost::system::error_code cancelled) {
        boost::system::error_code ignored;
        if (!cancelled) socket->close(ignored);
      });
    }
    co_await socket->async_connect(endpoint, asio::redirect_error(use_task, error));
    timer.cancel();
    if (!error && socket->is_open()) {
      const int on = 1;
      ::setsockopt(socket->native_handle(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
      const int descriptor = socket->release(error);
      if (!error) co_return SocketHandle(descriptor, to_text(endpoint));
    }
    const std::string cause = error == asio::error::operation_aborted ? "no answer in time" : error.message();
    last = Error(Errc::unavailable, "cannot connect to " + to_text(endpoint) + ": " + cause);
  }
  co_return last;
}

}  // namespace gabion::net
