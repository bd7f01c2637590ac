#include "maintenance/remotes/token.h"

#include <fmt/format.h>

#include "common/text.h"

namespace gabion::remotes {

std::string make_token(TokenAge age, std::string_view random) { return fmt::format("{}.{}.{}", age.term, age.count, random); }

TokenAge age_of(std::string_view token) {
  constexpr std::uint64_t kNumberMax = UINT64_MAX / 2;  // so that a successor does not overflow
  if (token.starts_with(kContestedPrefix)) token.remove_prefix(kContestedPrefix.size());
  const auto parts = split(token, '.');
  if (parts.size() != 3) return {};
  const TokenAge age{parse_u64(parts[0]).value_or(UINT64_MAX), parse_u64(parts[1]).value_or(UINT64_MAX)};
  return age.term > kNumberMax || age.count > kNumberMax ? TokenAge() : age;
}

}  // namespace gabion::remotes
