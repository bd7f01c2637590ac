// The date parsers of text.h. Sources: RFC 9110 section 5.6.7, RFC 5322 sections 3.3 and 4.3, RFC 3339, ISO 8601-1.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/text.h"

namespace gabion {
namespace {

using std::chrono::sys_days;

constexpr std::size_t kDateTextMax = 256;
constexpr std::array<std::string_view, 12> kMonthWords = {"jan", "feb", "mar", "apr", "may", "jun",
                                                          "jul", "aug", "sep", "oct", "nov", "dec"};

struct NamedZone {
  std::string_view name;
  int hours;
};
constexpr NamedZone kNamedZones[] = {{"gmt", 0},  {"utc", 0},  {"ut", 0},   {"z", 0},    {"est", -5}, {"edt", -4},
                                     {"cst", -6}, {"cdt", -5}, {"mst", -7}, {"mdt", -6}, {"pst", -8}, {"pdt", -7}};

// Reads lower-case text from the front. A mismatch is remembered until done().
class DateScanner {
 public:
  explicit DateScanner(std::string_view text) : text_(text) {}
  std::size_t digits_ahead() const { return std::min(text_.find_first_not_of("0123456789"), text_.size()); }
  bool at_end() const { return text_.empty(); }
  bool at_sign() const { return text_.starts_with('+') || text_.starts_with('-'); }
  bool done() const { return ok_ && text_.empty(); }

  int number(std::size_t digits) {
    if (!require(digits != 0 && digits <= 9 && digits_ahead() >= digits)) return 0;
    return static_cast<int>(*parse_u64(take(digits)));
  }
  int short_number() { return number(digits_ahead() == 1 ? 1 : 2); }
  std::string_view digits() { return take(digits_ahead()); }
  std::string_view word() { return take(std::min(text_.find_first_not_of("abcdefghijklmnopqrstuvwxyz"), text_.size())); }
  bool maybe(char expected) {
    if (!text_.starts_with(expected)) return false;
    text_.remove_prefix(1);
    return true;
  }
  bool require(bool condition) {
    ok_ = ok_ && condition;
    return condition;
  }
  // White space and comments, which may be nested.
  void skip_space() {
    int depth = 0;
    for (; !text_.empty(); text_.remove_prefix(1)) {
      const char c = text_.front();
      if (depth == 0 && c != ' ' && c != '\t' && c != '(') return;
      if (c == '(') ++depth;
      if (c == ')') --depth;
      if (c == '\\' && text_.size() > 1) text_.remove_prefix(1);
    }
    require(depth == 0);
  }

 private:
  std::string_view take(std::size_t size) {
    const std::string_view taken = text_.substr(0, size);
    text_.remove_prefix(size);
    return taken;
  }
  std::string_view text_;
  bool ok_ = true;
};

sys_days calendar_day(DateScanner& s, int year, int month, int day) {
  const std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day))};
  return s.require(date.ok()) ? sys_days(date) : sys_days();
}

int seconds_of_day(DateScanner& s, int hour, int minute, int second) {
  s.require(hour < 24 && minute < 60 && second <= 60);
  return hour * 3600 + minute * 60 + second;
}

// "+01", "+0100" or "+01:00", in seconds ahead of UTC.
int read_zone_offset(DateScanner& s) {
  const bool behind = s.maybe('-');
  s.require(behind || s.maybe('+'));
  const int hours = s.number(2);
  const int minutes = s.maybe(':') || s.digits_ahead() != 0 ? s.number(2) : 0;
  return (behind ? -1 : 1) * seconds_of_day(s, hours, minutes, 0);
}

std::optional<WallMicros> scanned_moment(const DateScanner& s, sys_days day, int utc_seconds) {
  const std::int64_t seconds = std::int64_t{day.time_since_epoch().count()} * 86400 + utc_seconds;
  if (!s.done() || seconds < 0) return std::nullopt;
  return static_cast<WallMicros>(seconds) * 1'000'000;
}

// --- HTTP and mail ---

int read_month_word(DateScanner& s) {
  const auto* const found = std::ranges::find(kMonthWords, s.word());
  s.require(found != kMonthWords.end());
  return static_cast<int>(found - kMonthWords.begin()) + 1;
}

int read_mail_year(DateScanner& s) {
  const std::size_t digits = s.digits_ahead();
  if (!s.require(digits >= 2 && digits <= 4)) return 0;
  const int year = s.number(digits);
  return digits == 4 ? year : year + (digits == 2 && year < 70 ? 2000 : 1900);
}

int read_mail_time(DateScanner& s) {
  const int hour = s.short_number();
  s.require(s.maybe(':'));
  const int minute = s.number(2);
  const int second = s.maybe(':') ? s.number(2) : 0;
  s.skip_space();
  return seconds_of_day(s, hour, minute, second);
}

// Java and JavaScript write "GMT+01:00" and "GMT+0100". RFC 5322 has the military letters read as UTC.
int read_mail_zone(DateScanner& s) {
  const std::string_view name = s.word();
  if (s.at_sign() && (name.empty() || name == "gmt" || name == "utc")) return read_zone_offset(s);
  const auto* const found = std::ranges::find(kNamedZones, name, &NamedZone::name);
  if (found != std::end(kNamedZones)) return found->hours * 3600;
  s.require(name.size() == 1 && name != "j");
  return 0;
}

void skip_date_separator(DateScanner& s) {
  if (!s.maybe('-')) s.skip_space();
}

// --- ISO 8601 ---

sys_days iso_week_day(DateScanner& s, int year) {
  const int week = s.number(2);
  s.maybe('-');
  const int weekday = s.number(1);
  const sys_days fourth = calendar_day(s, year, 1, 4);  // always in the first week
  const sys_days monday = fourth - (std::chrono::weekday(fourth) - std::chrono::Monday) + std::chrono::days(7 * (week - 1));
  const std::chrono::year_month_day thursday(monday + std::chrono::days(3));
  s.require(weekday >= 1 && weekday <= 7 && static_cast<int>(thursday.year()) == year);
  return monday + std::chrono::days(weekday - 1);
}

// "2026-01-31", "2026-031" or "2026-W05-6", each also without hyphens; or "2026-01", if that is all.
sys_days read_iso_day(DateScanner& s) {
  const int year = s.number(4);
  const bool extended = s.maybe('-');
  if (s.maybe('w')) return iso_week_day(s, year);
  if (s.digits_ahead() == 3) {
    const sys_days day = calendar_day(s, year, 1, 1) + std::chrono::days(s.number(3) - 1);
    s.require(static_cast<int>(std::chrono::year_month_day(day).year()) == year);
    return day;
  }
  const int month = s.number(2);
  if (extended && s.at_end()) return calendar_day(s, year, month, 1);
  s.require(!extended || s.maybe('-'));
  const int day = s.number(2);
  return calendar_day(s, year, month, day);
}

// The last of hours, minutes and seconds may have a fraction. "24:00" ends the day.
int read_iso_time(DateScanner& s) {
  std::array<int, 3> parts{s.number(2), 0, 0};
  std::int64_t unit = 3600;
  for (std::size_t i = 1; i < parts.size() && (s.maybe(':') || s.digits_ahead() != 0); ++i) {
    parts[i] = s.number(2);
    unit /= 60;
  }
  int fraction = 0;
  if (s.maybe('.') || s.maybe(',')) {
    std::string digits(s.digits());
    s.require(!digits.empty());
    digits.resize(9, '0');
    fraction = static_cast<int>(static_cast<std::int64_t>(*parse_u64(digits)) * unit / 1'000'000'000);
  }
  if (parts[0] == 24 && parts[1] == 0 && parts[2] == 0 && fraction == 0) return 86400;
  return seconds_of_day(s, parts[0], parts[1], parts[2]) + fraction;
}

std::optional<WallMicros> parse_iso(std::string_view text, bool needs_zone) {
  if (text.size() > kDateTextMax) return std::nullopt;
  const std::string lower = to_lower(trim(text));
  DateScanner s(lower);
  const sys_days day = read_iso_day(s);
  int seconds = 0;
  if (s.maybe('t') || s.maybe(' ')) {
    seconds = read_iso_time(s);
    s.maybe(' ');
    if (s.at_sign()) {
      seconds -= read_zone_offset(s);
      return scanned_moment(s, day, seconds);
    }
    if (s.maybe('z')) return scanned_moment(s, day, seconds);
  }
  return needs_zone ? std::nullopt : scanned_moment(s, day, seconds);
}

}  // namespace

std::optional<WallMicros> parse_http_date(std::string_view text) {
  if (text.size() > kDateTextMax) return std::nullopt;
  const std::string lower = to_lower(text);
  DateScanner s(lower);
  s.skip_space();
  s.word();  // the day of the week
  s.skip_space();
  s.maybe(',');
  s.skip_space();
  int year = 0, month = 0, day = 0, seconds = 0;
  if (s.digits_ahead() == 0) {  // Sun Nov  6 08:49:37 1994
    month = read_month_word(s);
    s.skip_space();
    day = s.short_number();
    s.skip_space();
    seconds = read_mail_time(s);
    year = s.number(4);
  } else {  // Sun, 06 Nov 1994 08:49:37 GMT, or Sunday, 06-Nov-94 08:49:37 GMT
    day = s.short_number();
    skip_date_separator(s);
    month = read_month_word(s);
    skip_date_separator(s);
    year = read_mail_year(s);
    s.skip_space();
    seconds = read_mail_time(s);
    seconds -= read_mail_zone(s);
  }
  s.skip_space();
  const sys_days date = calendar_day(s, year, month, day);
  return scanned_moment(s, date, seconds);
}

std::optional<WallMicros> parse_iso_date(std::string_view text) { return parse_iso(text, true); }

std::optional<WallMicros> parse_iso_day_or_date(std::string_view text) { return parse_iso(text, false); }

// Signatures cover this text, so it has one spelling.
std::optional<WallMicros> parse_amz_date(std::string_view text) {
  DateScanner s(text);
  const int year = s.number(4);
  const int month = s.number(2);
  const int day = s.number(2);
  s.require(s.maybe('T'));
  const int hour = s.number(2);
  const int minute = s.number(2);
  const int second = s.number(2);
  s.require(s.maybe('Z'));
  const sys_days date = calendar_day(s, year, month, day);
  const int seconds = seconds_of_day(s, hour, minute, second);
  return scanned_moment(s, date, seconds);
}

}  // namespace gabion
