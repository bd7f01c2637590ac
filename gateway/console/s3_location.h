// Where a browser that has reached the console finds the S3 port. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/console/errors.h"
#include "gateway/http/address.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::console {

inline constexpr std::string_view kSharedAddress =
    "S3 has the same address, and users can publish pages there. Set web.url to this address, which sandboxes those pages, or "
    "give the console another host name or port.";

struct S3Location {
  S3Location() = default;

  // Authorities are as a browser sends them in Host.
  struct Found {
    http::Address content;               // for files and links: `url`, or else the console's own address
    std::optional<http::Address> guess;  // of the S3 port, without `url`. Ports may be mapped, so the page must check it
  };

  // kMisconfigured, with the setting to change, if the console cannot work at the address of the request.
  Outcome<Found> find(const http::RequestHead& head) const;

  std::string one_address;  // web.url: the only origin that the console may share with S3
  bool on_s3_port = false;  // whether OneAddress serves this console
  std::string url;          // web.s3_url or web.url. If it is empty, the guess has the request's scheme and the following
  std::string host;         // empty: that of the request
  std::function<std::uint16_t()> port;
  std::function<bool(std::string_view host)> names_bucket;
};

// The addresses as sources in a Content-Security-Policy.
std::string policy_sources(const S3Location::Found& found);

}  // namespace gabion::gateway::console
