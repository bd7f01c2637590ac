// The manifest of a static large object, in the form that clients upload and `format=raw` returns. Pure functions.
// Source: https://docs.openstack.org/swift/latest/overview_large_objects.html
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/ranges.h"
#include "gateway/objects/segments.h"
#include "gateway/swift/target.h"

namespace gabion::gateway::swift {

struct ManifestEntry {
  ManifestEntry() = default;
  std::optional<ObjectPath> path;  // absent for inline data
  std::string written_path;        // as the client wrote it, for errors
  std::optional<std::string> etag;
  std::optional<std::uint64_t> size;
  std::optional<http::RangeSpec> range;
  std::string data;
};

// 400 with a line for each bad entry, 413 for too many entries. `self` is the object that the manifest is for.
Outcome<std::vector<ManifestEntry>> parse_manifest(std::string_view text, const ObjectPath& self);
std::string format_manifest(const std::vector<objects::Segment>& segments);

}  // namespace gabion::gateway::swift
