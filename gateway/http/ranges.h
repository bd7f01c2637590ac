// Byte ranges, as the Range header has them. Pure functions.
// Source: https://www.rfc-editor.org/rfc/rfc9110#section-14
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gabion::gateway::http {

inline constexpr std::size_t kRangesMax = 50;  // in one header

struct ByteRange {
  ByteRange() = default;
  ByteRange(std::uint64_t first, std::uint64_t bytes) : offset(first), length(bytes) {}
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
};

// "5-9", "5-" or "-5", before the size is known.
struct RangeSpec {
  // nullopt for malformed text.
  static std::optional<RangeSpec> parse(std::string_view text);
  // nullopt if it selects none of `size` bytes.
  std::optional<ByteRange> within(std::uint64_t size) const;

  std::optional<std::uint64_t> first, last;  // without `first`, `last` is the length of a suffix
};

// The parts of `size` bytes that a Range header selects. nullopt: the header is malformed and must be ignored. Empty: nothing is
// selected, or the ranges are so many or overlap so much that they would only multiply the response.
std::optional<std::vector<ByteRange>> select_ranges(std::string_view header, std::uint64_t size);
std::string content_range(const ByteRange& range, std::uint64_t size);

}  // namespace gabion::gateway::http
