// Where a browser that has reached the console finds the S3 port. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "gateway/console/errors.h"
#include "gateway/http/address.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::console {

struct S3Location {
  S3Location() = default;

  // With the authority as a browser sends it in Host. kMisconfigured, with the setting to change, if the console cannot
  // work at the address of the request.
  Outcome<http::Address> find(const http::RequestHead& head) const;

  std::string one_address;  // web.url: the only origin that the console may share with S3
  bool on_s3_port = false;  // whether OneAddress serves this console
  std::string url;          // web.s3_url or web.url. If it is empty, the request's scheme applies, with the following
  std::string host;         // empty: that of the request
  std::function<std::uint16_t()> port;
  std::function<bool(std::string_view host)> names_bucket;
};

// The address as a source in a Content-Security-Policy.
std::string policy_source(const http::Address& address);

}  // namespace gabion::gateway::console
