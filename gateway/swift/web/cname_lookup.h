// CnameLookup finds the Swift host name for which another host name is a DNS alias, so that a site can have its own domain.
// Results are cached, and concurrent requests share a lookup. Thread-safe. The clock must outlive it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "common/async.h"
#include "common/clock.h"
#include "common/net/dns.h"
#include "common/task.h"

namespace gabion::gateway::swift::front {

class CnameLookup {
 public:
  static constexpr int kDepthMax = 4;
  static constexpr std::size_t kCachedMax = 16384;
  static constexpr std::size_t kConcurrentMax = 8;
  // Bounds for a record's own lifetime. A name that is no alias is cached for the longer time, and a failure for the shorter.
  static constexpr std::chrono::seconds kLifetimeMin{10}, kLifetimeMax{300};

  using Query = std::function<task<Result<std::optional<net::Cname>>>(std::string name)>;
  using IsTarget = std::function<bool(std::string_view host)>;
  CnameLookup(Clock& clock, Query query) : clock_(clock), query_(std::move(query)) {}

  // All take a Host header, with or without a port.
  // False for addresses, malformed names, and names whose cached result is current.
  bool needs_lookup(std::string_view host) const;
  // Follows aliases until `is_target` accepts one. If DNS fails or too many lookups are running, the last result stays.
  task<void> look_up(std::string host, IsTarget is_target);
  // The last result; empty if there is none.
  std::string target_of(std::string_view host) const;

 private:
  struct Entry {
    std::string target;
    TimePoint until;
  };
  task<Result<Entry>> follow(std::string name, const IsTarget& is_target) const;

  Clock& clock_;
  const Query query_;
  mutable std::mutex mutex_;  // guards the rest
  std::unordered_map<std::string, Entry> cache_;
  std::unordered_map<std::string, std::vector<std::shared_ptr<Event>>> running_;  // with the tasks that wait for them
};

}  // namespace gabion::gateway::swift::front
