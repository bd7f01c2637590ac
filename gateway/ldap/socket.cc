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
#include <optional>
#include <system_error>

namespace gabion::gateway::ldap {
namespace {

using Addresses = std::shared_ptr<const addrinfo>;

// getaddrinfo() cannot be interrupted, so it runs on a thread that the caller can leave behind.
Result<Addresses> resolve(const http::Address& address, const std::stop_token& stop) {
  struct Lookup {
    std::mutex mutex;
    std::condition_variable_any finished;
    std::optional<int> code;
    Addresses found;
  };
  const auto lookup = std::make_shared<Lookup>();
  std::thread([lookup, address] {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* first = nullptr;
    const int code = ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &first);
    const std::lock_guard lock(lookup->mutex);
    if (code == 0) lookup->found.reset(first, ::freeaddrinfo);
    lookup->code = code;
    lookup->finished.notify_all();
  }).detach();
  std::unique_lock lock(lookup->mutex);
  lookup->finished.wait(lock, stop, [&lookup] { return lookup->code.has_value(); });
  if (lookup->found) return lookup->found;
  return Error(Errc::unavailable,
               fmt::format("cannot resolve {}: {}", address.host, ::gai_strerror(lookup->code.value_or(EAI_AGAIN))));
}

int connect_in_time(int socket, const addrinfo& to, const std::stop_token& stop) {
  const Watchdog watchdog(socket, stop);
  if (::connect(socket, to.ai_addr, to.ai_addrlen) == 0) return 0;
  return errno == EINPROGRESS || watchdog.has_fired() ? ETIMEDOUT : errno;
}

}  // namespace

Result<int> connect_socket(const http::Address& address, const std::stop_token& stop) {
  TRY(const Addresses first, resolve(address, stop));
  int error = ECANCELED;
  for (const addrinfo* each = first.get(); each != nullptr && !stop.stop_requested(); each = each->ai_next) {
    const int socket = ::socket(each->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const timeval limit{kTimeout.count(), 0};
    const int on = 1;
    const bool is_ready = socket >= 0 && ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
                          ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0;
    error = is_ready ? connect_in_time(socket, *each, stop) : errno;
    if (error == 0) return socket;
    if (socket >= 0) ::close(socket);
  }
  return Error(Errc::unavailable,
               fmt::format("cannot connect to {}: {}", address.authority, std::generic_category().message(error)));
}

TimeLimit::TimeLimit(std::chrono::nanoseconds time, std::stop_token stop)
    : at_stop_(std::move(stop), [this] { source_.request_stop(); }), timer_([this, time](const std::stop_token& destroyed) {
        std::mutex mutex;
        std::unique_lock lock(mutex);
        std::condition_variable_any().wait_for(lock, destroyed, time, [] { return false; });
        if (!destroyed.stop_requested()) source_.request_stop();
      }) {}

Watchdog::Watchdog(int socket, std::stop_token stop)
    : limit_(kTimeout, std::move(stop)), at_limit_(limit_.token(), [socket] { ::shutdown(socket, SHUT_RDWR); }) {}

}  // namespace gabion::gateway::ldap
