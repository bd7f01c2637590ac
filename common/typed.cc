#include "common/typed.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "common/characters.h"
#include "common/text.h"

namespace gabion {
namespace {

constexpr std::string_view kDecimalDigits = "0123456789";
constexpr std::uint64_t kSecondsPerDay = 86'400;
constexpr std::size_t kFractionDigitsMax = 18;
constexpr std::size_t kComparedBytesMax = 100;

// A decimal number and the word behind it.
struct TypedAmount {
  std::uint64_t digits = 0;
  std::uint64_t divisor = 1;
  std::string unit;  // in lower case

  // Rounded down. nullopt on overflow, and if `exact` is set and something was rounded off.
  std::optional<std::uint64_t> times(std::uint64_t factor, bool exact) const {
    const __uint128_t product = static_cast<__uint128_t>(digits) * factor;
    if (product / divisor > std::numeric_limits<std::uint64_t>::max() || (exact && product % divisor != 0)) return std::nullopt;
    return static_cast<std::uint64_t>(product / divisor);
  }
};

std::string_view take_span(std::string_view& text, std::string_view characters) {
  const std::string_view taken = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(taken.size());
  return taken;
}

// Reads one amount from the front. What is written differently in different countries is refused: "1,500GB" and "1.000".
std::optional<TypedAmount> take_amount(std::string_view& text) {
  std::string digits(take_span(text, kDecimalDigits));
  unsigned commas = 0;
  while (!digits.empty() && (text.starts_with('_') || text.starts_with(','))) {
    const bool is_comma = text.front() == ',';
    text.remove_prefix(1);
    const std::string_view group = take_span(text, kDecimalDigits);
    if (group.empty() || (is_comma && group.size() != 3)) return std::nullopt;
    commas += is_comma ? 1 : 0;
    digits += group;
  }
  TypedAmount amount;
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    const std::string_view fraction = take_span(text, kDecimalDigits);
    if (fraction.empty() || fraction.size() > kFractionDigitsMax) return std::nullopt;
    for (std::size_t i = 0; i < fraction.size(); ++i) amount.divisor *= 10;
    digits += fraction;
  }
  text = strip(text);
  amount.unit = to_lower(take_span(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"));
  text = strip(text);
  const auto number = parse_u64(digits);
  const bool is_ambiguous = amount.unit.empty() ? amount.divisor == 1000 : commas == 1 && amount.divisor == 1;
  if (!number || is_ambiguous) return std::nullopt;
  amount.digits = *number;
  return amount;
}

std::uint64_t power_of(std::uint64_t base, std::uint64_t exponent) {
  std::uint64_t value = 1;
  while (exponent-- > 0) value *= base;
  return value;
}

std::optional<std::uint64_t> milliseconds_per_unit(std::string_view unit) {
  if (unit == "ms") return 1;
  static constexpr std::pair<std::string_view, std::uint64_t> kUnits[] = {
      {"s sec secs second seconds", 1}, {"m min mins minute minutes", 60},       {"h hr hrs hour hours", 3600},
      {"d day days", kSecondsPerDay},   {"w wk week weeks", 7 * kSecondsPerDay}, {"y yr year years", 365 * kSecondsPerDay}};
  for (const auto& [names, seconds] : kUnits) {
    if (std::ranges::count(split(names, ' '), unit) != 0) return seconds * 1000;
  }
  return std::nullopt;
}

// The number of insertions, deletions, replacements and swaps of neighbours that turn one text into the other.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::vector<std::size_t>> cost(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) {
    for (std::size_t j = 0; j <= b.size(); ++j) {
      if (i == 0 || j == 0) {
        cost[i][j] = i + j;
        continue;
      }
      cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, cost[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      const bool swapped = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (swapped) cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
    }
  }
  return cost.back().back();
}

}  // namespace

std::string_view strip(std::string_view text) {
  static constexpr std::array<std::string_view, 8> kBlanks = {" ", "\t", "\r", "\n", "\u00a0", "\u200b", "\u202f", "\ufeff"};
  for (std::size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  text = strip(text);
  const auto amount = take_amount(text);
  if (!amount || !text.empty()) return std::nullopt;
  const std::string_view unit = amount->unit;
  if (unit.empty() || unit == "b" || unit == "byte" || unit == "bytes") return amount->times(1, true);
  const std::size_t prefix = std::string_view("kmgtpe").find(unit.front());
  const std::string_view rest = unit.substr(1);
  if (prefix == std::string_view::npos || (!rest.empty() && rest != "b" && rest != "i" && rest != "ib")) return std::nullopt;
  return amount->times(power_of(rest == "b" ? 1000 : 1024, prefix + 1), false);
}

std::optional<std::uint64_t> parse_byte_rate(std::string_view text) {
  text = strip(text);
  if (text.ends_with("/s") || text.ends_with("/S")) text.remove_suffix(2);
  return parse_size(text);
}

std::optional<std::uint64_t> parse_milliseconds(std::string_view text) {
  text = strip(text);
  const bool may_be_months = text.ends_with('M') && text.find_first_not_of("0123456789. ") == text.size() - 1;
  if (text.empty() || may_be_months) return std::nullopt;
  std::uint64_t sum = 0;
  for (bool first = true; !text.empty(); first = false) {
    const auto amount = take_amount(text);
    if (!amount) return std::nullopt;
    const bool is_plain = first && text.empty() && amount->unit.empty();
    const auto factor = milliseconds_per_unit(is_plain ? "s" : std::string_view(amount->unit));
    const auto part = factor ? amount->times(*factor, true) : std::nullopt;
    if (!part || __builtin_add_overflow(sum, *part, &sum)) return std::nullopt;
  }
  return sum;
}

std::optional<std::uint64_t> parse_seconds(std::string_view text) {
  const auto milliseconds = parse_milliseconds(text);
  if (!milliseconds || *milliseconds % 1000 != 0) return std::nullopt;
  return *milliseconds / 1000;
}

std::optional<std::uint64_t> parse_days(std::string_view text) {
  text = strip(text);
  if (text.find_first_not_of("0123456789.,_") == std::string_view::npos) return parse_count(text);
  const auto seconds = parse_seconds(text);
  if (!seconds || *seconds % kSecondsPerDay != 0) return std::nullopt;
  return *seconds / kSecondsPerDay;
}

std::optional<std::uint64_t> parse_count(std::string_view text) {
  static constexpr std::pair<std::string_view, unsigned> kExponents[] = {{"", 0},   {"k", 3},       {"m", 6},      {"g", 9},
                                                                         {"t", 12}, {"million", 6}, {"billion", 9}};
  text = strip(text);
  const auto amount = take_amount(text);
  if (!amount) return std::nullopt;
  if (amount->unit == "e") {
    const auto exponent = parse_u64(text);
    return exponent && *exponent <= kFractionDigitsMax ? amount->times(power_of(10, *exponent), true) : std::nullopt;
  }
  for (const auto& [unit, exponent] : kExponents) {
    if (text.empty() && amount->unit == unit) return amount->times(power_of(10, exponent), true);
  }
  return std::nullopt;
}

std::optional<bool> parse_switch(std::string_view text) {
  const std::string word = to_lower(strip(text));
  if (std::ranges::count(split("yes true on 1 y enable enabled", ' '), word) != 0) return true;
  if (std::ranges::count(split("no false off 0 n disable disabled", ' '), word) != 0) return false;
  return std::nullopt;
}

std::string nearest_word(std::string_view typed, const std::vector<std::string>& words) {
  if (typed.size() > kComparedBytesMax) return {};
  const std::string wanted = to_lower(typed);
  const std::size_t allowed = wanted.size() <= 4 ? 1 : wanted.size() <= 9 ? 2 : 3;
  std::string best;
  std::size_t least = std::numeric_limits<std::size_t>::max();
  for (const std::string& word : words) {
    const std::string known = to_lower(word);
    const std::size_t distance = edit_distance(wanted, known);
    const bool is_part = wanted.size() >= 3 && (known.starts_with(wanted) || known.ends_with(wanted));
    if (distance >= least || (distance > allowed && !is_part)) continue;
    best = word;
    least = distance;
  }
  return best;
}

std::string printable(std::string_view text, std::string_view kept) {
  std::string out;
  while (!text.empty()) {
    const Character next = first_character(text);
    const bool plain = next.valid && (!next.is_control() || kept.find(text.front()) != std::string_view::npos);
    for (const char c : text.substr(0, next.bytes)) {
      if (plain)
        out += c;
      else
        out += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    }
    text.remove_prefix(next.bytes);
  }
  return out;
}

}  // namespace gabion
