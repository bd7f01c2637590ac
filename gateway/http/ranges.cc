#include "gateway/http/ranges.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::http {
namespace {

// Swift's limits, after RFC 9110 section 14.2.
constexpr std::size_t kOverlapsMax = 2;
constexpr std::size_t kUnorderedRangesMax = 7;

bool is_abusive(const std::vector<ByteRange>& ranges) {
  if (ranges.size() > kRangesMax) return true;
  if (ranges.size() > kUnorderedRangesMax && !std::ranges::is_sorted(ranges, {}, &ByteRange::offset)) return true;
  std::size_t overlaps = 0;
  for (auto a = ranges.begin(); a != ranges.end(); ++a) {
    for (auto b = ranges.begin(); b != a; ++b) {
      if (a->offset < b->offset + b->length && b->offset < a->offset + a->length) ++overlaps;
    }
  }
  return overlaps > kOverlapsMax;
}

// A number too large for 64 bits is still beyond every object.
std::optional<std::uint64_t> parse_position(std::string_view text) {
  if (text.empty() || text.find_first_not_of("0123456789") != std::string_view::npos) return std::nullopt;
  return parse_u64(text).value_or(UINT64_MAX);
}

}  // namespace

std::optional<RangeSpec> RangeSpec::parse(std::string_view text) {
  const std::size_t dash = text.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const std::string_view from = trim(text.substr(0, dash));
  const std::string_view to = trim(text.substr(dash + 1));
  const RangeSpec spec{parse_position(from), parse_position(to)};
  if ((!from.empty() && !spec.first) || (!to.empty() && !spec.last) || (!spec.first && !spec.last)) return std::nullopt;
  if (spec.first && spec.last && *spec.last < *spec.first) return std::nullopt;
  return spec;
}

std::optional<ByteRange> RangeSpec::within(std::uint64_t size) const {
  const std::uint64_t begin = first ? *first : size - std::min(*last, size);
  if (begin >= size) return std::nullopt;
  const std::uint64_t end = first && last ? std::min(*last, size - 1) + 1 : size;
  return ByteRange(begin, end - begin);
}

std::optional<std::vector<ByteRange>> select_ranges(std::string_view header, std::uint64_t size) {
  const std::size_t equals = header.find('=');
  if (equals == std::string_view::npos || !equals_ignoring_case(trim(header.substr(0, equals)), "bytes")) return std::nullopt;
  std::vector<ByteRange> ranges;
  for (const std::string_view item : split(header.substr(equals + 1), ',')) {
    const auto spec = RangeSpec::parse(item);
    if (!spec) return std::nullopt;
    // A suffix of an empty object is satisfiable, but no Content-Range can describe it.
    if (size == 0 && !spec->first && *spec->last > 0) return std::nullopt;
    if (const auto range = spec->within(size)) ranges.push_back(*range);
  }
  if (is_abusive(ranges)) ranges.clear();
  return ranges;
}

std::string content_range(const ByteRange& range, std::uint64_t size) {
  return fmt::format("bytes {}-{}/{}", range.offset, range.offset + range.length - 1, size);
}

}  // namespace gabion::gateway::http
