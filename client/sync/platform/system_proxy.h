// The proxy in the user's settings of Windows. Plain data, which is built and tested on every platform.
#pragma once

#include <string>
#include <string_view>

namespace gabion::sync {

struct SystemProxy {
  std::string servers;     // "proxy:3128", or "http=a:80;https=b:80;socks=c:1080"
  std::string exceptions;  // "*.example.com;10.*;<local>"

  // Empty for a direct connection.
  std::string for_origin(std::string_view origin) const;
  bool operator==(const SystemProxy&) const = default;
};

}  // namespace gabion::sync
