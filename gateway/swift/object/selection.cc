#include "gateway/swift/object/selection.h"

#include <algorithm>
#include <numeric>

#include "common/text.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/object/object_headers.h"

namespace gabion::gateway::swift {
namespace {

bool etag_list_matches(std::string_view list, std::string_view etag, bool weak_too) {
  return std::ranges::any_of(split(list, ','), [&](std::string_view item) {
    item = trim(item);
    if (weak_too && item.starts_with("W/")) item.remove_prefix(2);
    return item == "*" || bare_etag(item) == etag;
  });
}

bool range_is_current(const http::RequestHead& head, std::string_view etag, WallMicros modified) {
  const std::string* validator = head.find("if-range");
  return !validator || bare_etag(*validator) == etag || parse_http_date(*validator) == whole_second(modified);
}

// nullopt for an object without parts.
std::optional<std::vector<std::uint64_t>> part_sizes(const objects::OpenObject& object) {
  std::vector<std::uint64_t> sizes;
  if (object.joined && is_link(object.version(), metadata::LINK_STATIC)) {
    for (const objects::Segment& segment : object.segments) sizes.push_back(segment.length());
  } else if (!object.joined && !object.stored.manifest.parts().empty()) {
    for (const metadata::PartSpan& part : object.stored.manifest.parts()) sizes.push_back(part.size());
  } else {
    return std::nullopt;
  }
  return sizes;
}

Outcome<Selection> select_part(const Request& request, const std::vector<std::uint64_t>& sizes) {
  const std::uint64_t number = parse_u64(request.target.get("part-number")).value_or(0);
  if (number == 0) return bad_request("Part number must be an integer greater than 0");
  if (request.head.find("range")) return bad_request("Range requests are not supported with part number queries");
  Selection out;
  out.parts = sizes.size();
  if (number > sizes.size() || sizes[number - 1] == 0) {
    out.unsatisfiable.emplace(kUnsatisfiable, "The requested part number is not satisfiable");
  } else {
    const auto part = sizes.begin() + static_cast<std::ptrdiff_t>(number - 1);
    out.ranges.emplace_back(std::accumulate(sizes.begin(), part, std::uint64_t{0}), *part);
  }
  return out;
}

}  // namespace

objects::ReadOptions read_options(const Request& request, const objects::ObjectRef& object) {
  objects::ReadOptions options;
  options.follow_symlinks = request.target.get("symlink") != "get";
  options.join_segments = request.target.get("multipart-manifest") != "get";
  options.hide_expired = !object.version;
  return options;
}

Condition check_conditions(const http::RequestHead& head, std::string_view etag, WallMicros modified) {
  const auto changed_since = [&](std::string_view name) -> std::optional<bool> {
    const std::string* text = head.find(name);
    const auto since = text ? parse_http_date(*text) : std::nullopt;
    return since ? std::optional(whole_second(modified) > *since) : std::nullopt;
  };
  const std::string* match = head.find("if-match");
  if ((match && !etag_list_matches(*match, etag, false)) || changed_since("if-unmodified-since") == true)
    return Condition::failed;
  const std::string* none_match = head.find("if-none-match");
  const bool is_known = none_match ? etag_list_matches(*none_match, etag, true) : changed_since("if-modified-since") == false;
  return is_known ? Condition::not_modified : Condition::holds;
}

Outcome<Selection> select_bytes(const Request& request, const objects::OpenObject& object, std::string_view etag) {
  if (request.target.find("part-number")) {
    if (const auto sizes = part_sizes(object)) return select_part(request, *sizes);
  }
  Selection out;
  const std::string* header = request.head.find("range");
  if (!header || !range_is_current(request.head, etag, object_modified(object.version()))) return out;
  auto ranges = http::select_ranges(*header, object.version().size());
  if (!ranges) return out;
  if (ranges->empty()) out.unsatisfiable.emplace(kUnsatisfiable);
  // Swift answers several ranges of a dynamic large object with all of it.
  if (ranges->size() == 1 || !object.joined || !is_link(object.version(), metadata::LINK_DYNAMIC))
    out.ranges = *std::move(ranges);
  return out;
}

}  // namespace gabion::gateway::swift
