#include "tools/admin/when.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "common/text.h"

namespace gabion::admin {
namespace {

// A time as it was given, or the start of a day.
std::optional<std::string> absolute_time(const std::string& text) {
  if (parse_iso_date(text)) return text;
  const std::string midnight = text + "T00:00:00Z";
  return parse_iso_date(midnight) ? std::optional(midnight) : std::nullopt;
}

// "2h", if that is at most `most`.
std::optional<WallMicros> span_of(std::string_view text, WallMicros most) {
  constexpr WallMicros kSecond = 1'000'000;
  static constexpr std::pair<char, std::uint64_t> kUnits[] = {{'s', 1}, {'m', 60}, {'h', 3600}, {'d', 86400}};
  const auto count = parse_u64(text.substr(0, text.size() - 1));
  for (const auto& [unit, seconds] : kUnits) {
    if (count && text.back() == unit && *count <= most / kSecond / seconds) return *count * seconds * kSecond;
  }
  return std::nullopt;
}

}  // namespace

Result<std::string> time_of(const std::string& text, WallMicros now) {
  if (text.empty()) return text;
  if (auto time = absolute_time(text)) return *std::move(time);
  if (const auto span = span_of(text, now)) return iso_date(now - *span);
  return Error(Errc::invalid,
               fmt::format("'{}' is not a time; use 2026-12-18T21:15:44Z, 2026-12-18, or 2h for two hours ago", text));
}

Result<std::string> future_time_of(const std::string& text, WallMicros now) {
  constexpr WallMicros kCentury = 36'500 * 86'400'000'000ULL;
  if (auto time = absolute_time(text)) return *std::move(time);
  if (const auto span = span_of(text, kCentury)) return iso_date(now + *span);
  return Error(Errc::invalid,
               fmt::format("'{}' is not a time; use 2027-01-31T12:00:00Z, 2027-01-31, or 2h for in two hours", text));
}

}  // namespace gabion::admin
