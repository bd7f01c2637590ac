// Below .localhost, the first label of a Host may be an S3 bucket: see gateway/s3/addressing.h. This is what the other APIs of
// the port need to know of that. Pure.
#pragma once

#include <string_view>

#include "common/text.h"

namespace gabion::gateway::http {

// In the URLs that the web application presigns. They always have path style.
inline constexpr std::string_view kConsoleOriginParameter = "X-Amz-Gabion-Origin";

inline bool is_below_localhost(std::string_view host) {
  constexpr std::string_view kSuffix = ".localhost";
  host = host.substr(0, host.find(':'));
  return host.size() > kSuffix.size() && equals_ignoring_case(host.substr(host.size() - kSuffix.size()), kSuffix);
}

}  // namespace gabion::gateway::http
