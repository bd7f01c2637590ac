// The token that a place holds for its owner: "TERM.COUNT.RANDOM". Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace gabion::remotes {

inline constexpr std::size_t kTokenBytesMax = 1024;
// Before a token, so that no cluster expects it.
inline constexpr std::string_view kContestedPrefix = "contested ";

struct TokenAge {
  std::uint64_t term = 0;   // rises when the place changes hands
  std::uint64_t count = 0;  // rises with each token
  friend auto operator<=>(const TokenAge&, const TokenAge&) = default;
};

std::string make_token(TokenAge age, std::string_view random);
// Zero for any other text, such as a stored token that has no age.
TokenAge age_of(std::string_view token);

}  // namespace gabion::remotes
