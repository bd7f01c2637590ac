#include "common/text.h"

#include <fmt/format.h>

#include <array>
#include <cctype>
#include <charconv>
#include <ctime>

namespace gabion {
namespace {

constexpr std::array<std::string_view, 7> kDays = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
constexpr std::array<std::string_view, 12> kMonths = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                      "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
constexpr std::size_t kExpansionMax = 1024;
constexpr std::uint64_t kMicros = 1000000;

struct Civil {
  int year, month, day, hour, minute, second, weekday;
};

Civil civil(WallMicros at) {
  const std::chrono::sys_seconds when{std::chrono::seconds(at / kMicros)};
  const auto day = std::chrono::floor<std::chrono::days>(when);
  const std::chrono::year_month_day ymd(day);
  const auto seconds = static_cast<int>((when - day).count());
  return {static_cast<int>(ymd.year()), static_cast<int>(static_cast<unsigned>(ymd.month())),
          static_cast<int>(static_cast<unsigned>(ymd.day())), seconds / 3600, seconds / 60 % 60, seconds % 60,
          static_cast<int>(std::chrono::weekday(day).c_encoding())};
}

void append_two(std::string& out, int value) {
  out.push_back(static_cast<char>('0' + value / 10));
  out.push_back(static_cast<char>('0' + value % 10));
}

}  // namespace

std::string to_lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c + 32);
  }
  return out;
}

bool equals_ignoring_case(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  for (std::size_t i = 0; i < a.size(); ++i) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
    if (lower(a[i]) != lower(b[i])) return false;
  }
  return true;
}

std::string_view trim(std::string_view text) {
  const auto first = text.find_first_not_of(" \t");
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(" \t") - first + 1);
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  constexpr std::size_t kUsualParts = 8;
  std::vector<std::string_view> parts;
  parts.reserve(kUsualParts);
  for (;;) {
    const auto at = text.find(separator);
    parts.push_back(text.substr(0, at));
    if (at == std::string_view::npos) return parts;
    text.remove_prefix(at + 1);
  }
}

std::optional<std::uint64_t> parse_u64(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || text.empty()) return std::nullopt;
  return value;
}

std::string format_size(std::uint64_t bytes) {
  static constexpr std::array<std::string_view, 6> kUnits = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; value >= 1024 && unit + 1 < kUnits.size(); ++unit) value /= 1024;
  return unit == 0 ? fmt::format("{} B", bytes) : fmt::format("{:.1f} {}", value, kUnits[unit]);
}

std::string http_date(WallMicros at) {
  const Civil c = civil(at);
  std::string out;
  out.reserve(sizeof "Sun, 06 Nov 1994 08:49:37 GMT");
  append_two(out.append(kDays[static_cast<std::size_t>(c.weekday)]).append(", "), c.day);
  append_two(out.append(" ").append(kMonths[static_cast<std::size_t>(c.month - 1)]).append(" "), c.year / 100);
  append_two(out, c.year % 100);
  append_two(out += ' ', c.hour);
  append_two(out += ':', c.minute);
  append_two(out += ':', c.second);
  out += " GMT";
  return out;
}

void append_iso_date(std::string& out, WallMicros at) {
  const Civil c = civil(at);
  append_two(out, c.year / 100);
  append_two(out, c.year % 100);
  out.push_back('-');
  append_two(out, c.month);
  out.push_back('-');
  append_two(out, c.day);
  out.push_back('T');
  append_two(out, c.hour);
  out.push_back(':');
  append_two(out, c.minute);
  out.push_back(':');
  append_two(out, c.second);
  out.append(".000Z");
}

std::string iso_date(WallMicros at) {
  std::string out;
  append_iso_date(out, at);
  return out;
}

std::string amz_date(WallMicros at) {
  const Civil c = civil(at);
  std::string out;
  for (const int part : {c.year / 100, c.year % 100, c.month, c.day}) append_two(out, part);
  out += 'T';
  for (const int part : {c.hour, c.minute, c.second}) append_two(out, part);
  out += 'Z';
  return out;
}

Result<std::vector<std::string>> expand_braces(std::string_view pattern) {
  const auto open = pattern.find('{');
  if (open == std::string_view::npos) return std::vector<std::string>{std::string(pattern)};
  const auto close = pattern.find('}', open);
  const auto malformed = [&] {
    return Error(Errc::invalid, fmt::format("'{}' is not a pattern like /mnt/drive{{1...4}}", pattern));
  };
  if (close == std::string_view::npos) return malformed();
  const std::string_view range = pattern.substr(open + 1, close - open - 1);
  const auto dots = range.find("...");
  if (dots == std::string_view::npos) return malformed();
  const auto first = parse_u64(range.substr(0, dots));
  const auto last = parse_u64(range.substr(dots + 3));
  if (!first || !last || *first > *last || *last - *first >= kExpansionMax) return malformed();
  const std::size_t width = range.starts_with('0') ? dots : 0;
  TRY(const auto tails, expand_braces(pattern.substr(close + 1)));
  std::vector<std::string> out;
  for (std::uint64_t i = *first; i <= *last; ++i) {
    for (const std::string& tail : tails) {
      out.push_back(fmt::format("{}{:0{}}{}", pattern.substr(0, open), i, width, tail));
      if (out.size() > kExpansionMax) return malformed();
    }
  }
  return out;
}

}  // namespace gabion
