// A blocking TCP connection, and a time limit for the calls that libldap makes on it. The library's own timeouts cover neither
// a TLS handshake nor a response that stops halfway. For one thread.
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>
#include <thread>

#include "common/result.h"
#include "gateway/http/address.h"

namespace gabion::gateway::ldap {

inline constexpr std::chrono::seconds kTimeout(5);

// Tries each address of the host. The caller owns the descriptor.
Result<int> connect_socket(const http::Address& address, const std::stop_token& stop);

// Its token is stopped after `time`, or when `stop` is.
class TimeLimit {
 public:
  TimeLimit(std::chrono::nanoseconds time, std::stop_token stop);
  std::stop_token token() const { return source_.get_token(); }

 private:
  std::stop_source source_;
  std::stop_callback<std::function<void()>> at_stop_;
  std::jthread timer_;
};

// Shuts the socket down after kTimeout, or at a stop, unless it is destroyed before. The socket must outlive it.
class Watchdog {
 public:
  Watchdog(int socket, std::stop_token stop);
  bool has_fired() const { return limit_.token().stop_requested(); }

 private:
  TimeLimit limit_;
  std::stop_callback<std::function<void()>> at_limit_;
};

}  // namespace gabion::gateway::ldap
