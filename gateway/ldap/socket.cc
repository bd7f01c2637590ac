#include "gateway/ldap/socket.h"

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <system_error>

namespace gabion::gateway::ldap {

Result<int> connect_socket(const http::Address& address, const std::stop_token& stop) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (const int code = ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &first); code != 0) {
    return Error(Errc::unavailable, fmt::format("cannot resolve {}: {}", address.host, ::gai_strerror(code)));
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(first, ::freeaddrinfo);
  int error = ECANCELED;
  for (const addrinfo* each = first; each != nullptr && !stop.stop_requested(); each = each->ai_next) {
    const int socket = ::socket(each->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const timeval limit{kTimeout.count(), 0};
    const int on = 1;
    if (socket >= 0 && ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
        ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
        ::connect(socket, each->ai_addr, each->ai_addrlen) == 0) {
      return socket;
    }
    error = errno == EINPROGRESS ? ETIMEDOUT : errno;
    if (socket >= 0) ::close(socket);
  }
  return Error(Errc::unavailable,
               fmt::format("cannot connect to {}: {}", address.authority, std::generic_category().message(error)));
}

void Watchdog::Fire::operator()() const {
  watchdog.fired_ = true;
  ::shutdown(watchdog.socket_, SHUT_RDWR);
}

Watchdog::Watchdog(int socket, std::stop_token stop)
    : socket_(socket), at_stop_(std::move(stop), Fire{*this}), timer_([this](const std::stop_token& destroyed) {
        std::mutex mutex;
        std::unique_lock lock(mutex);
        std::condition_variable_any().wait_for(lock, destroyed, kTimeout, [] { return false; });
        if (!destroyed.stop_requested()) Fire{*this}();
      }) {}

}  // namespace gabion::gateway::ldap
