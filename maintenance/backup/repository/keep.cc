#include "maintenance/backup/repository/keep.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/calendar.h"
#include "common/text.h"
#include "common/typed.h"

namespace gabion::repository {
namespace {

constexpr WallMicros kSecondUs = 1'000'000;
constexpr std::uint64_t kHourSeconds = 3600;
constexpr std::uint64_t kDaySeconds = 24 * kHourSeconds;
constexpr WallMicros kDayUs = kDaySeconds * kSecondUs;
constexpr WallMicros kWeekUs = 7 * kDayUs;
constexpr WallMicros kFirstMonday = 4 * kDayUs;  // 5 January 1970
constexpr std::uint64_t kKeepCountMax = 9999;

// The unit's letter, for the letter or its word; 0 for anything else.
char unit_of(std::string_view word) {
  for (const std::string_view unit : {"hours", "days", "weeks", "months", "years"}) {
    if (word == unit.substr(0, 1) || word == unit || word == unit.substr(0, unit.size() - 1)) return unit.front();
  }
  return word == "mo" ? 'm' : '\0';
}

}  // namespace

Result<Keep> parse_keep(std::string_view text) {
  const auto refuse = [&](std::string_view why) {
    return Error(Errc::invalid,
                 fmt::format("\"{}\" is no retention: {}. 14d,8w,12m keeps every second of 14 days, 8 weekly and 12 "
                             "monthly points; the units are h, d, w, m (months) and y",
                             printable(text), why));
  };
  if (strip(text).empty()) return refuse("it is empty");
  Keep keep;
  std::set<char> seen;
  for (const std::string_view raw : split(text, ',')) {
    const std::string part = to_lower(strip(raw));
    const std::size_t digits = std::min(part.find_first_not_of("0123456789"), part.size());
    const auto count = parse_u64(std::string_view(part).substr(0, digits));
    const char unit = unit_of(strip(std::string_view(part).substr(digits)));
    if (!count || unit == '\0') return refuse("each part is a whole number and a unit");
    if (*count > kKeepCountMax) return refuse("a number is at most 9999");
    if (!seen.insert(unit == 'h' ? 'd' : unit).second) return refuse("it has two parts of one kind");
    if (unit == 'h' || unit == 'd') keep.seconds = *count * (unit == 'h' ? kHourSeconds : kDaySeconds);
    if (unit == 'w') keep.weeks = static_cast<std::uint32_t>(*count);
    if (unit == 'm') keep.months = static_cast<std::uint32_t>(*count);
    if (unit == 'y') keep.years = static_cast<std::uint32_t>(*count);
  }
  return keep;
}

WallMicros kept_until(const Keep& keep, WallMicros deleted) {
  return deleted +
         std::max({keep.seconds * kSecondUs, keep.weeks * kWeekUs, kDayUs * 31 * keep.months, kDayUs * 366 * keep.years});
}

WallMicros window_start(const Keep& keep, WallMicros now) { return now - std::min(now, keep.seconds * kSecondUs); }

std::vector<WallMicros> anniversaries(const Keep& keep, WallMicros now) {
  std::vector<WallMicros> times;
  if (now >= kFirstMonday) {
    const std::uint64_t week = (now - kFirstMonday) / kWeekUs;
    for (std::uint64_t back = 0; back < keep.weeks && back <= week; ++back)
      times.push_back(kFirstMonday + (week - back) * kWeekUs);
  }
  std::uint32_t months = 0, years = 0;
  for (WallMicros month = beginning_of_month(now); month > 0 && (months < keep.months || years < keep.years);
       month = beginning_of_month(month - 1)) {
    const std::chrono::year_month_day date(std::chrono::sys_days(std::chrono::days(month / kDayUs)));
    const bool monthly = months++ < keep.months;
    const bool yearly = date.month() == std::chrono::January && years++ < keep.years;
    if (monthly || yearly) times.push_back(month);
  }
  return times;
}

std::vector<Interval> kept_points(const SavedBucket& bucket, const Keep& keep, WallMicros now) {
  const WallMicros deleted = bucket.info.deleted_us();
  const WallMicros start = window_start(keep, now);
  std::vector<WallMicros> times = anniversaries(keep, now);
  if (deleted != 0) std::erase_if(times, [&](WallMicros time) { return time >= deleted; });
  if (deleted == 0 || deleted >= start) times.push_back(std::numeric_limits<WallMicros>::max());

  std::vector<Interval> kept;
  for (std::size_t i = 0; i < bucket.points.size(); ++i) {
    const Interval& point = bucket.points[i];
    std::set<WallMicros> moments;
    for (const WallMicros time : times) {
      const bool later_one_serves = i + 1 < bucket.points.size() && bucket.points[i + 1].from_us() <= time;
      if (time >= point.from_us() && !later_one_serves) moments.insert(std::min<WallMicros>(time, point.to_us()));
    }
    for (const WallMicros moment : moments) {
      if (moment >= start) break;
      kept.push_back(point);
      kept.back().set_from_us(moment);
      kept.back().set_to_us(moment);
    }
    if (point.to_us() < start) continue;
    kept.push_back(point);
    kept.back().set_from_us(std::max<WallMicros>(point.from_us(), start));
  }
  return kept;
}

}  // namespace gabion::repository
