// Queries DNS for aliases, which getaddrinfo() does not show one by one.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion::net {

struct Cname {
  std::string target;  // without a final dot
  std::chrono::seconds lifetime{};
};

// "192.0.2.53" or "192.0.2.53:5353"
bool is_nameserver(std::string_view text);
// Blocks for up to two seconds for each nameserver. An empty `nameserver` means those of /etc/resolv.conf. nullopt: the name does
// not exist or is no alias. Thread-safe.
Result<std::optional<Cname>> query_cname(const std::string& name, std::string_view nameserver);

}  // namespace gabion::net
