// The character classes of HTTP (RFC 9110, section 5.6.2). Pure.
#pragma once

#include <array>
#include <string_view>

namespace gabion::gateway::http {

inline constexpr auto kTokenChars = [] {
  std::array<bool, 256> table{};
  for (unsigned char c = 'a'; c <= 'z'; ++c) table[c] = true;
  for (unsigned char c = 'A'; c <= 'Z'; ++c) table[c] = true;
  for (unsigned char c = '0'; c <= '9'; ++c) table[c] = true;
  for (const char c : std::string_view("!#$%&'*+-.^_`|~")) table[static_cast<unsigned char>(c)] = true;
  return table;
}();

inline bool is_token_char(char c) { return kTokenChars[static_cast<unsigned char>(c)]; }

inline bool is_non_ascii(char c) { return static_cast<unsigned char>(c) > 0x7f; }

// What must not be in a header, a line or a target; a tab may stand in values.
inline bool is_control(char c) {
  const auto u = static_cast<unsigned char>(c);
  return (u < 0x20 && c != '\t') || u == 0x7f;
}

}  // namespace gabion::gateway::http
