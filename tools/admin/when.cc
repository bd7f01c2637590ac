#include "tools/admin/when.h"

#include <fmt/format.h>

#include <optional>
#include <string_view>

#include "common/exact_date.h"
#include "common/text.h"
#include "common/typed.h"

namespace gabion::admin {
namespace {

// "2h", if that is at most `most`. A number without a unit could be a year or a time since 1970.
std::optional<WallMicros> span_of(std::string_view text, WallMicros most) {
  constexpr WallMicros kSecond = 1'000'000;
  const bool has_unit = text.find_first_not_of("0123456789. \t") != std::string_view::npos;
  const auto seconds = has_unit ? parse_seconds(text) : std::nullopt;
  return seconds && *seconds <= most / kSecond ? std::optional(*seconds * kSecond) : std::nullopt;
}

}  // namespace

Result<std::string> time_of(const std::string& text, WallMicros now) {
  if (text.empty()) return text;
  if (const auto time = parse_exact_date(text)) return exact_date(*time);
  std::string span = to_lower(trim(text));
  if (span == "yesterday") span = "1d";
  if (span.ends_with("ago")) span.resize(span.size() - std::string_view("ago").size());
  if (const auto back = span_of(span, now)) return exact_date(now - *back);
  return Error(Errc::invalid,
               fmt::format("'{}' is not a time; use 2026-12-18T21:15:44Z, 2026-12-18, yesterday, or 2h for two hours ago", text));
}

Result<std::string> future_time_of(const std::string& text, WallMicros now) {
  constexpr WallMicros kCentury = 36'500 * 86'400'000'000ULL;
  if (const auto time = parse_exact_date(text)) return exact_date(*time);
  if (const auto span = span_of(text, kCentury)) return exact_date(now + *span);
  return Error(Errc::invalid,
               fmt::format("'{}' is not a time; use 2027-01-31T12:00:00Z, 2027-01-31, or 2h for in two hours", text));
}

}  // namespace gabion::admin
