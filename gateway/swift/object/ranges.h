// Byte ranges as Swift reads them, in the Range header and in manifests. Pure functions.
// Source: https://www.rfc-editor.org/rfc/rfc9110#section-14
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/objects/segments.h"

namespace gabion::gateway::swift {

using objects::ByteRange;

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

}  // namespace gabion::gateway::swift
