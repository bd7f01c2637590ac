// Address is where a server outside of the cluster is, as its URL says. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion::gateway::http {

struct Address {
  Address() = default;
  // "https://host[:port][/path][?query]", or another of these schemes; only http and https have a port of their own. invalid:
  // anything else, also a name and password, a fragment, or characters that do not belong into an address.
  static Result<Address> parse(std::string_view url, std::initializer_list<std::string_view> schemes = {"https", "http"});
  bool is_loopback() const;  // this machine, whatever names servers say
  std::string url() const { return scheme + "://" + authority + target; }

  std::string scheme;
  bool secure = false;    // https or tls
  std::string host;       // without the brackets of IPv6
  std::uint16_t port = 0;
  std::string authority;  // as written: what the Host header says
  std::string target;     // "/path?query"
};

}  // namespace gabion::gateway::http
