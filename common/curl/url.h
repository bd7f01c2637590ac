// A URL as libcurl understands it. For common/curl alone. Pure.
#pragma once

#include <string>

#include "common/result.h"

namespace gabion::curl {

struct Url {
  // `reference` may be relative to `base`. invalid: it is malformed, has credentials, or is neither http nor https.
  static Result<Url> parse(const std::string& base, const std::string& reference = "");
  bool is_loopback() const;
  std::string authority() const { return host + ":" + port; }

  std::string text;
  bool secure = false;
  std::string host;  // IPv6 in brackets
  std::string port;
};

}  // namespace gabion::curl
