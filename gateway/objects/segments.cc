#include "gateway/objects/segments.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::objects {
namespace {

namespace json = boost::json;

Failure damaged_segments() { return {kBrokenLink, "The segment list of the large object is damaged."}; }

std::string range_text(const ByteRange& range) { return fmt::format("{}-{}", range.offset, range.offset + range.length - 1); }

std::string_view text_member(const json::object& entry, std::string_view name) {
  const json::value* const value = entry.if_contains(name);
  return value != nullptr && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
}

std::optional<ByteRange> parse_segment_range(std::string_view text, std::uint64_t size) {
  const auto ends = split(text, '-');
  if (ends.size() != 2) return std::nullopt;
  const auto first = parse_u64(ends[0]), last = parse_u64(ends[1]);
  if (!first || !last || *first > *last || *last >= size) return std::nullopt;
  return ByteRange(*first, *last - *first + 1);
}

std::optional<Segment> parse_segment(const json::object& entry) {
  Segment out;
  if (entry.contains("data")) {
    out.data = base64_decode(text_member(entry, "data")).value_or("");
    return out.data.empty() ? std::nullopt : std::optional(std::move(out));
  }
  const std::string_view name = text_member(entry, "name");
  const std::size_t slash = name.find('/', 1);
  const json::value* const bytes = entry.if_contains("bytes");
  if (!name.starts_with('/') || slash == std::string_view::npos || slash == 1 || slash + 1 == name.size()) return std::nullopt;
  if (bytes == nullptr || !bytes->is_int64() || bytes->get_int64() < 0) return std::nullopt;
  out.bucket = name.substr(1, slash - 1);
  out.key = name.substr(slash + 1);
  out.size = static_cast<std::uint64_t>(bytes->get_int64());
  out.etag = text_member(entry, "hash");
  out.content_type = text_member(entry, "content_type");
  out.last_modified = text_member(entry, "last_modified");
  out.large = entry.contains("sub_slo");
  if (!entry.contains("range")) return out;
  out.range = parse_segment_range(text_member(entry, "range"), out.size);
  return out.range ? std::optional(std::move(out)) : std::nullopt;
}

}  // namespace

std::string format_segments(const std::vector<Segment>& segments) {
  json::array list;
  for (const Segment& segment : segments) {
    json::object entry;
    if (segment.key.empty()) {
      entry["data"] = base64_encode(as_bytes(segment.data));
    } else {
      entry["name"] = fmt::format("/{}/{}", segment.bucket, segment.key);
      entry["bytes"] = segment.size;
      entry["hash"] = segment.etag;
      entry["content_type"] = is_valid_utf8(segment.content_type) ? segment.content_type : "application/octet-stream";
      entry["last_modified"] = segment.last_modified;
      if (segment.range) entry["range"] = range_text(*segment.range);
      if (segment.large) entry["sub_slo"] = true;
    }
    list.push_back(std::move(entry));
  }
  return json::serialize(list);
}

Outcome<std::vector<Segment>> parse_segments(std::string_view text) {
  json::error_code error;
  const json::value parsed = json::parse(text, error);
  if (error || !parsed.is_array()) return damaged_segments();
  std::vector<Segment> out;
  for (const json::value& entry : parsed.get_array()) {
    auto segment = entry.is_object() ? parse_segment(entry.get_object()) : std::nullopt;
    if (!segment) return damaged_segments();
    out.push_back(*std::move(segment));
  }
  return out;
}

std::string etag_of_segments(const std::vector<Segment>& segments) {
  Digest digest(DigestKind::md5);
  for (const Segment& segment : segments) {
    std::string term = segment.key.empty() ? hex_encode(as_bytes(md5(as_bytes(segment.data)))) : segment.etag;
    if (segment.range) term += ":" + range_text(*segment.range) + ";";
    digest.update(as_bytes(term));
  }
  return hex_encode(as_bytes(digest.finish()));
}

}  // namespace gabion::gateway::objects
