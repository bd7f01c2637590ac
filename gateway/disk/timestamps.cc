#include "gateway/disk/timestamps.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "common/text.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kDateLength = 10, kSecondsLength = 19, kMicroDigits = 6;
constexpr std::int64_t kMicrosPerMinute = 60'000'000;

// Minutes ahead of UTC.
std::optional<std::int64_t> parse_zone(std::string_view zone) {
  if (zone == "Z" || zone == "z") return 0;
  if (zone.size() != 6 || (zone[0] != '+' && zone[0] != '-') || zone[3] != ':') return std::nullopt;
  const auto hours = parse_u64(zone.substr(1, 2));
  const auto minutes = parse_u64(zone.substr(4));
  if (!hours || !minutes || *hours > 23 || *minutes > 59) return std::nullopt;
  return (zone[0] == '+' ? 1 : -1) * static_cast<std::int64_t>(*hours * 60 + *minutes);
}

}  // namespace

std::optional<WallMicros> parse_timestamp(std::string_view text) {
  text = trim(text);
  if (text.size() <= kSecondsLength) return std::nullopt;
  std::string whole = std::string(text.substr(0, kSecondsLength)) + "Z";
  if (whole[kDateLength] == ' ' || whole[kDateLength] == 't') whole[kDateLength] = 'T';
  text.remove_prefix(kSecondsLength);
  std::string micros;
  if (text.starts_with('.')) {
    const std::size_t end = std::min(text.find_first_not_of("0123456789", 1), text.size());
    if (end == 1) return std::nullopt;
    micros = text.substr(1, end - 1);
    text.remove_prefix(end);
  }
  micros.resize(kMicroDigits, '0');
  const auto local = parse_iso_date(whole);
  const auto zone = parse_zone(text);
  if (!local || !zone) return std::nullopt;
  const std::int64_t moment = static_cast<std::int64_t>(*local + parse_u64(micros).value_or(0)) - *zone * kMicrosPerMinute;
  return static_cast<WallMicros>(std::max<std::int64_t>(moment, 0));
}

}  // namespace gabion::gateway::disk
