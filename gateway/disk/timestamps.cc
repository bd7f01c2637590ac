#include "gateway/disk/timestamps.h"

#include <string>

#include "common/text.h"

namespace gabion::gateway::disk {

std::optional<WallMicros> parse_timestamp(std::string_view text) {
  constexpr std::size_t kMicroDigits = 6;
  text = trim(text);
  const auto whole = parse_iso_date(text);
  const std::size_t point = text.find_first_of(".,");
  if (!whole || point == std::string_view::npos) return whole;
  text.remove_prefix(point + 1);
  std::string micros(text.substr(0, text.find_first_not_of("0123456789")));
  micros.resize(kMicroDigits, '0');
  return *whole + parse_u64(micros).value_or(0);
}

}  // namespace gabion::gateway::disk
