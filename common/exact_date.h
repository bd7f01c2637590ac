// Dates of RFC 3339 to the microsecond. Pure.
#pragma once

#include <fmt/format.h>

#include <optional>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/text.h"

namespace gabion {

// "2009-10-12T17:50:30.123456Z"
inline std::string exact_date(WallMicros at) {
  const std::string text = iso_date(at);
  return fmt::format("{}.{:06}Z", text.substr(0, text.find('.')), at % 1'000'000);
}

// As parse_iso_day_or_date(), but a fraction of a second counts.
inline std::optional<WallMicros> parse_exact_date(std::string_view text) {
  const auto whole = parse_iso_day_or_date(text);
  const std::size_t mark = text.find_first_of(".,");
  if (!whole || mark == std::string_view::npos) return whole;
  // ISO 8601 also has fractions of hours and minutes, which are counted already.
  const std::size_t time = text.find_last_of("Tt ", mark);
  const std::size_t length = mark - time - 1;
  if (length != std::string_view("17:50:30").size() && length != std::string_view("175030").size()) return whole;
  std::string digits(text.substr(mark + 1, text.find_first_not_of("0123456789", mark + 1) - mark - 1));
  digits.resize(6, '0');
  return *whole + parse_u64(digits).value_or(0);
}

}  // namespace gabion
