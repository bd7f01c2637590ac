// Modification times as clients send them.
#include <algorithm>

#include "common/text.h"
#include "gateway/objects/trees.h"

namespace gabion::gateway::objects {

std::optional<std::int64_t> parse_unix_time(std::string_view value) {
  constexpr std::uint64_t kNanosPerSecond = 1'000'000'000;
  constexpr std::string_view kWhite = " \t\r\n";
  value.remove_prefix(std::min(value.find_first_not_of(kWhite), value.size()));
  value = value.substr(0, value.find_last_not_of(kWhite) + 1);
  const bool is_negative = value.starts_with('-');
  if (is_negative) value.remove_prefix(1);
  const auto point = value.find('.');
  const auto seconds = parse_u64(value.substr(0, point));
  std::string fraction(point == std::string_view::npos ? "" : value.substr(point + 1));
  if (fraction.find_first_not_of("0123456789") != std::string::npos) return std::nullopt;
  if (!seconds || *seconds >= INT64_MAX / kNanosPerSecond) return std::nullopt;
  fraction.resize(9, '0');
  const auto nanos = static_cast<std::int64_t>(*seconds * kNanosPerSecond + parse_u64(fraction).value_or(0));
  return is_negative ? -nanos : nanos;
}

std::optional<std::int64_t> mtime_in(const TagSet& user_metadata) {
  const auto found = std::ranges::find(user_metadata, "mtime", &metadata::Pair::name);
  return found == user_metadata.end() ? std::nullopt : parse_unix_time(found->value());
}

}  // namespace gabion::gateway::objects
