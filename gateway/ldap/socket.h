// A blocking TCP connection, and a time limit for the calls that libldap makes on it. The library's own timeouts cover neither
// a TLS handshake nor a response that stops halfway. For one thread.
#pragma once

#include <atomic>
#include <chrono>
#include <stop_token>
#include <thread>

#include "common/result.h"
#include "gateway/http/address.h"

namespace gabion::gateway::ldap {

inline constexpr std::chrono::seconds kTimeout(5);

// Tries each address of the host. The caller owns the descriptor.
Result<int> connect_socket(const http::Address& address, const std::stop_token& stop);

// Shuts the socket down after kTimeout, or at a stop, unless it is destroyed before. The socket must outlive it.
class Watchdog {
 public:
  Watchdog(int socket, std::stop_token stop);
  bool has_fired() const { return fired_; }

 private:
  struct Fire {
    Watchdog& watchdog;
    void operator()() const;
  };

  const int socket_;
  std::atomic<bool> fired_{false};
  std::stop_callback<Fire> at_stop_;
  std::jthread timer_;
};

}  // namespace gabion::gateway::ldap
