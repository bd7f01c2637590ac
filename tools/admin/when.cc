#include "tools/admin/when.h"

#include <fmt/format.h>

#include <utility>

#include "common/text.h"

namespace gabion::admin {

Result<std::string> time_of(const std::string& text, WallMicros now) {
  constexpr WallMicros kSecond = 1'000'000;
  if (text.empty() || parse_iso_date(text)) return text;
  const std::string midnight = text + "T00:00:00Z";
  if (parse_iso_date(midnight)) return midnight;
  static constexpr std::pair<char, std::uint64_t> kUnits[] = {{'s', 1}, {'m', 60}, {'h', 3600}, {'d', 86400}};
  const auto count = parse_u64(std::string_view(text).substr(0, text.size() - 1));
  for (const auto& [unit, seconds] : kUnits) {
    if (count && text.back() == unit && *count <= now / kSecond / seconds) return iso_date(now - *count * seconds * kSecond);
  }
  return Error(Errc::invalid,
               fmt::format("'{}' is not a time; use 2026-12-18T21:15:44Z, 2026-12-18, or 2h for two hours ago", text));
}

}  // namespace gabion::admin
