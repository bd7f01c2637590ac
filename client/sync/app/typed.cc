#include "client/sync/app/typed.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "client/sync/names.h"
#include "client/sync/platform/system.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

struct Quantity {
  double number = 0;
  std::string unit;  // in lower case
};

std::optional<Quantity> parse_quantity(std::string_view text) {
  text = trim(text);
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789."));
  Quantity out;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), out.number);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  out.unit = to_lower(trim(text.substr(digits.size())));
  return out;
}

std::optional<double> bytes_per_unit(std::string unit) {
  if (unit.ends_with("/s")) unit.resize(unit.size() - 2);
  const bool is_bits = unit.ends_with("bit") || unit.ends_with("bps");
  if (is_bits) unit.resize(unit.size() - 2);
  const auto bytes = parse_size(unit.empty() ? "1" : "1 " + unit);
  if (!bytes) return std::nullopt;
  return static_cast<double>(*bytes) / (is_bits ? 8 : 1);
}

}  // namespace

Result<std::uint64_t> parse_rate(std::string_view text) {
  constexpr double kRateMax = 1e15;
  const std::string word = to_lower(trim(text));
  if (word.empty() || word == "off" || word == "none" || word == "unlimited") return 0;
  const auto quantity = parse_quantity(word);
  const auto unit = quantity ? bytes_per_unit(quantity->unit) : std::nullopt;
  if (!unit || quantity->number * *unit > kRateMax) {
    return Error(Errc::invalid, fmt::format("\"{}\" is not a speed such as 1.5MB, 500KiB or 20Mbit, or \"off\".", text));
  }
  const auto rate = static_cast<std::uint64_t>(std::llround(quantity->number * *unit));
  if (quantity->number > 0 && rate < kRateMin) {
    return Error(Errc::invalid, fmt::format("\"{}\" is less than 16 KiB a second. Write it as in 500kB.", text));
  }
  return rate;
}

Result<std::uint64_t> parse_cache_size(std::string_view text) {
  constexpr std::uint64_t kBytesMin = 1'000'000, kBytesMax = 1'000'000'000'000'000;
  if (kIsWindows) return Error(Errc::invalid, "Files on demand need Linux. To save space, use \"gabion-sync exclude\".");
  const auto bytes = parse_size(trim(text));
  if (bytes && *bytes >= kBytesMin && *bytes <= kBytesMax) return *bytes;
  return Error(Errc::invalid, fmt::format("\"{}\" is not a cache size such as 20GB, from 1MB to 1000TB.", text));
}

Result<std::uint64_t> parse_expiry(std::string_view text) {
  constexpr double kDay = 86'400;
  constexpr std::pair<std::string_view, double> kUnits[] = {{"days", kDay},  {"seconds", 1},      {"minutes", 60},
                                                            {"hours", 3600}, {"weeks", 7 * kDay}, {"years", 365 * kDay}};
  if (const auto quantity = parse_quantity(text)) {
    const auto* unit = std::ranges::find_if(kUnits, [&](const auto& each) { return each.first.starts_with(quantity->unit); });
    const double seconds = unit == std::end(kUnits) ? 0 : quantity->number * unit->second;
    if (seconds >= 1 && seconds <= kExpiryDaysMax * kDay) return static_cast<std::uint64_t>(seconds);
  }
  return Error(Errc::invalid, fmt::format("\"{}\" is not a time such as 12h, 30d or 2w of at most 100 years.", text));
}

std::string expand_home(std::string_view path, std::string_view home) {
  const bool is_in_home = path == "~" || path.starts_with("~/") || (kIsWindows && path.starts_with("~\\"));
  if (home.empty() || !is_in_home) return std::string(path);
  return fmt::format("{}{}", home, path.substr(1));
}

std::optional<std::string> path_below(std::string_view folder, std::string_view path) {
  if (path == folder) return "";
  if (folder.ends_with('/')) folder.remove_suffix(1);
  if (!path.starts_with(folder) || path.size() <= folder.size() || path[folder.size()] != '/') return std::nullopt;
  return std::string(path.substr(folder.size() + 1));
}

Result<std::string> parse_relative_path(std::string_view text) {
  Error invalid(Errc::invalid, fmt::format("\"{}\" is not a path that a disk can hold.", text));
  std::string path;
  for (const std::string_view name : split(text, '/')) {
    if (name.empty() || name == ".") continue;
    if (!is_valid_name(name) || path.size() > kPathBytesMax) return invalid;
    path = join_path(path, name);
  }
  if (path.empty() || path.size() > kPathBytesMax) return invalid;
  return path;
}

}  // namespace gabion::sync::app
