// Which object, and which of its bytes, a GET, HEAD or COPY asks for: links, conditions, ranges and part numbers. Pure functions.
#pragma once

#include <vector>

#include "gateway/http/ranges.h"
#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

using http::ByteRange;

// From `symlink=get` and `multipart-manifest=get`. An expired object is hidden unless its version is named.
objects::ReadOptions read_options(const Request& request, const objects::ObjectRef& object);

enum class Condition { holds, not_modified, failed };
Condition check_conditions(const http::RequestHead& head, std::string_view etag, WallMicros modified);

struct Selection {
  Selection() = default;
  std::vector<ByteRange> ranges;  // empty: the whole object
  std::size_t parts = 0;          // of a large object that is asked for by `part-number`
  std::optional<Failure> unsatisfiable;
};

// For `part-number`, `object` must have been opened with its content.
Outcome<Selection> select_bytes(const Request& request, const objects::OpenObject& object, std::string_view etag);

}  // namespace gabion::gateway::swift
