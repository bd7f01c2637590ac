// Resolver looks up host names with a deadline. getaddrinfo() cannot be interrupted, and takes many seconds if a name server is
// silent. So each name is looked up on a thread of its own, which the caller can leave behind. Thread-safe.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/result.h"
#include "common/task.h"

namespace gabion::net {

using Addresses = std::vector<boost::asio::ip::address>;

// Blocks until the system's resolver has answered.
Result<Addresses> look_up_host(const std::string& host);

class Resolver {
 public:
  // It may still run after the resolver has been destroyed.
  using LookUp = std::function<Result<Addresses>(const std::string& host)>;

  explicit Resolver(LookUp look_up = look_up_host) : look_up_(std::move(look_up)) {}

  // `host` is a name or an address. Callers share a lookup that is under way, so retries add no threads.
  task<Result<Addresses>> resolve(std::string host, const Clock& clock, TimePoint deadline);

 private:
  using Answer = std::shared_future<Result<Addresses>>;

  Result<Answer> start_or_join(const std::string& host);

  const LookUp look_up_;
  std::mutex mutex_;
  std::map<std::string, Answer> pending_;
};

}  // namespace gabion::net
