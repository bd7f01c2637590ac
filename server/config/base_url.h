// A setting that is the base URL of a service. Pure.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "gateway/http/address.h"

namespace gabion::serve {

inline Result<gateway::http::Address> parse_base_url(std::string_view setting, const std::string& url) {
  auto address = gateway::http::Address::parse(url);
  if (address && url.find('?') == std::string::npos) return address;
  return Error(Errc::invalid, fmt::format("{}: '{}' is not an http:// or https:// URL without a query", setting, url));
}

}  // namespace gabion::serve
