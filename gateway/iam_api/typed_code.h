// Codes that people read and type: hexadecimal digits in groups of four. Pure.
#pragma once

#include <string>
#include <string_view>

#include "common/encoding.h"

namespace gabion::gateway::iam::api {

inline std::string format_code(std::string_view bytes) {
  std::string out;
  for (std::size_t at = 0; at < bytes.size(); at += 2) out += (at == 0 ? "" : "-") + hex_encode(as_bytes(bytes.substr(at, 2)));
  return out;
}

// The bytes, whatever the case, spaces and hyphens; empty if it is no such code.
inline std::string bytes_of_code(std::string_view typed) {
  std::string digits(typed);
  std::erase_if(digits, [](char c) { return c == '-' || c == ' '; });
  return hex_decode(digits).value_or("");
}

}  // namespace gabion::gateway::iam::api
