// The segment list of a static large object, which is stored as the object's own bytes, in the JSON form that Swift returns for
// `?multipart-manifest=get`. Part of the stored format. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "gateway/http/ranges.h"
#include "gateway/objects/outcome.h"

namespace gabion::gateway::objects {

inline constexpr std::size_t kSegmentListBytesMax = 16 * MiB;  // as stored
inline constexpr std::size_t kDynamicSegmentsMax = 100'000;
inline constexpr int kLargeObjectDepthMax = 10;  // large objects as segments of others
inline constexpr int kSymlinkDepthMax = 2;       // dynamic symlinks in a chain

using http::ByteRange;

struct Segment {
  Segment() = default;
  std::string bucket, key;         // in the tenant of the large object; both empty for inline data
  std::string etag;                // of the segment's content, as content_etag() gives it
  std::uint64_t size = 0;          // of the whole segment
  std::optional<ByteRange> range;  // the part of it that is used; never empty
  std::string content_type, last_modified;
  bool large = false;  // itself a static large object
  std::string data;    // inline bytes

  std::uint64_t length() const { return range ? range->length : key.empty() ? data.size() : size; }
};

std::string format_segments(const std::vector<Segment>& segments);
// kBrokenLink for text that format_segments() cannot have produced.
Outcome<std::vector<Segment>> parse_segments(std::string_view text);
// The ETag of the whole object, as hexadecimal text.
std::string etag_of_segments(const std::vector<Segment>& segments);

}  // namespace gabion::gateway::objects
