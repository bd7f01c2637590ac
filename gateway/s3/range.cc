#include "gateway/s3/range.h"

#include <fmt/format.h>

#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kUnit = "bytes=";

// AWS allows no blanks around the dash.
std::optional<http::RangeSpec> parse_spec(std::string_view text) {
  return text.find_first_of(" \t") == std::string_view::npos ? http::RangeSpec::parse(text) : std::nullopt;
}

S3Error unsatisfiable(std::string_view header, std::uint64_t size) {
  return S3Error(kInvalidRange)
      .with("RangeRequested", std::string(header))
      .with("ActualObjectSize", std::to_string(size));
}

}  // namespace

S3Result<std::optional<ByteRange>> parse_range(std::string_view header, std::uint64_t size) {
  const std::optional<ByteRange> whole;
  if (!header.starts_with(kUnit)) return whole;
  const auto spec = parse_spec(trim(header.substr(kUnit.size())));
  if (!spec) return whole;
  const std::optional<ByteRange> range = spec->within(size);
  if (!range) return unsatisfiable(header, size);
  return range;
}

S3Result<ByteRange> parse_copy_range(std::string_view header, std::uint64_t size) {
  const auto malformed = [&] {
    return S3Error(kInvalidArgument,
                   "The x-amz-copy-source-range value must be of the form bytes=first-last where first and last are the "
                   "zero-based offsets of the first and last bytes to copy")
        .with("ArgumentName", "x-amz-copy-source-range")
        .with("ArgumentValue", std::string(header));
  };
  if (!header.starts_with(kUnit)) return malformed();
  const auto [first, last] = parse_spec(header.substr(kUnit.size())).value_or(http::RangeSpec());
  if (!first || !last) return malformed();
  if (*first >= size) return S3Error(kInvalidRequest, "The specified copy range is invalid for the source object size");
  if (*last >= size) {
    return S3Error(kInvalidArgument, fmt::format("Range specified is not valid for source object of size: {}", size))
        .with("ArgumentName", "x-amz-copy-source-range")
        .with("ArgumentValue", std::string(header));
  }
  return ByteRange(*first, *last - *first + 1);
}

}  // namespace gabion::gateway::s3
