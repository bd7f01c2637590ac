// What the listings of objects, versions and uploads have in common. Internal to the reads.
#pragma once

#include <algorithm>

#include "metadata/state/keys.h"
#include "metadata/state/reads.h"

namespace gabion::metadata::reads {

// The rows of a bucket that a listing is asked for; an empty `to` is the end of all.
struct Asked {
  std::string from, to;
  bool has(std::string_view row) const { return row >= from && (to.empty() || row < to); }
};

// moved when the group does not have them all.
template <class Request>
Result<Asked> asked_rows(const GroupRange& range, const Request& request) {
  Asked asked{keys::rows_from(request.bucket, {}), {}};
  asked.to = keys::successor(asked.from);
  asked.from = std::max(asked.from, request.range_from);
  if (!request.range_to.empty() && (asked.to.empty() || request.range_to < asked.to)) asked.to = request.range_to;
  if (!range.covers(asked.from, asked.to)) {
    return Error(Errc::moved, fmt::format("group {} does not have all of this range", range.group));
  }
  return asked;
}

// Where rows that begin with `prefix` end, or those that are asked for.
std::string end_of(std::string_view prefix, std::string_view asked);
// The same for a request with `before`.
template <class Request>
std::string end_of(const Request& request, const Asked& asked) {
  const std::string end = end_of(keys::rows_from(request.bucket, request.prefix), asked.to);
  if (request.before.empty()) return end;
  const std::string before = keys::rows_from(request.bucket, request.before);
  return end.empty() ? before : std::min(end, before);
}

// With attributes a page is cut short at this size, so that it fits into one response.
inline constexpr std::size_t kListedBytesMax = 12 * MiB;
inline std::size_t listed_bytes(const ListedObject& object) {
  return object.key.size() + object.content_type.size() + (object.link ? object.link->ByteSizeLong() : 0);
}

// What a page shows of the keys of a bucket.
struct Names {
  BucketId bucket = 0;
  std::string_view prefix, delimiter;

  // The common prefix that stands for the key; empty: it stands for itself.
  std::string_view common_prefix(std::string_view key) const {
    const auto at = delimiter.empty() ? std::string_view::npos : key.find(delimiter, prefix.size());
    return at == std::string_view::npos ? std::string_view() : key.substr(0, at + delimiter.size());
  }
  // The first row behind a marker and what it stands for.
  std::string row_after(std::string_view marker) const;
};

// Moves past all rows that begin with `row_prefix`.
void skip_prefix(KvIterator& rows, std::string_view row_prefix);
// Moves a backward iterator to the last row that is less than `row`.
void skip_back(KvIterator& rows, std::string_view row);

}  // namespace gabion::metadata::reads
