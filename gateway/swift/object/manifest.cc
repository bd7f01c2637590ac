#include "gateway/swift/object/manifest.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/swift/limits.h"

namespace gabion::gateway::swift {
namespace {

constexpr std::string_view kEntryTooSmall = "too small; each segment must be at least 1 byte.";
constexpr std::size_t kKeyQuotedMax = 64;

// nullptr if the member is absent or null.
const boost::json::value* member_of(const boost::json::object& entry, std::string_view name) {
  const boost::json::value* value = entry.if_contains(name);
  return value && !value->is_null() ? value : nullptr;
}

Outcome<> check_entry_keys(const boost::json::object& entry, std::initializer_list<std::string_view> allowed) {
  for (const auto& member : entry) {
    const std::string_view key = member.key();
    if (std::ranges::find(allowed, key) != allowed.end()) continue;
    return bad_request(fmt::format("extraneous keys \"{}\"", quote(key.substr(0, kKeyQuotedMax))));
  }
  return {};
}

Outcome<ManifestEntry> parse_data_entry(const boost::json::object& entry) {
  TRY_OK(check_entry_keys(entry, {"data"}));
  const boost::json::string* text = entry.at("data").if_string();
  auto data = text ? base64_decode(*text) : std::nullopt;
  if (!data) return bad_request("data must be valid base64");
  if (data->empty()) return bad_request(std::string(kEntryTooSmall));
  ManifestEntry out;
  out.data = *std::move(data);
  return out;
}

std::optional<std::uint64_t> parse_entry_size(const boost::json::value& value) {
  if (value.is_string()) return parse_u64(value.get_string());
  boost::system::error_code error;
  const auto size = value.to_number<std::uint64_t>(error);
  return error ? std::nullopt : std::optional(size);
}

Outcome<ManifestEntry> parse_object_entry(const boost::json::object& entry, const ObjectPath& self, bool is_last) {
  TRY_OK(check_entry_keys(entry, {"path", "etag", "size_bytes", "range"}));
  ManifestEntry out;
  const boost::json::string* path = entry.at("path").if_string();
  if (!path) return bad_request("\"path\" must be a string");
  out.written_path = std::string(*path);
  out.path = parse_object_path(*path);
  if (!out.path) return bad_request("path does not refer to an object. Path must be of the form /container/object.");
  if (*out.path == self) return bad_request("manifest must not include itself as a segment");
  if (const boost::json::value* etag = member_of(entry, "etag")) {
    if (!etag->is_string()) return bad_request("\"etag\" must be a string or null (if provided)");
    out.etag = bare_etag(etag->get_string());
  }
  if (const boost::json::value* size = member_of(entry, "size_bytes")) {
    out.size = parse_entry_size(*size);
    if (!out.size) return bad_request("invalid size_bytes");
    if (*out.size == 0 && !is_last) return bad_request(std::string(kEntryTooSmall));
  }
  const boost::json::value* range = member_of(entry, "range");
  if (!range || (range->is_string() && range->get_string().empty())) return out;
  if (range->is_string()) out.range = http::RangeSpec::parse(range->get_string());
  if (!out.range) return bad_request("invalid range; it must be one of \"M-N\", \"M-\" and \"-N\"");
  if (out.size && !out.range->within(*out.size)) return bad_request("unsatisfiable range");
  return out;
}

Outcome<ManifestEntry> parse_entry(const boost::json::value& value, const ObjectPath& self, bool is_last) {
  const boost::json::object* entry = value.if_object();
  if (!entry) return bad_request("not a JSON object");
  if (entry->contains("data")) return parse_data_entry(*entry);
  if (entry->contains("path")) return parse_object_entry(*entry, self, is_last);
  return bad_request("expected keys to include one of 'data' or 'path'");
}

}  // namespace

Outcome<std::vector<ManifestEntry>> parse_manifest(std::string_view text, const ObjectPath& self) {
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(text, error);
  if (error) return bad_request("Manifest must be valid JSON.\n");
  const boost::json::array* list = document.if_array();
  if (!list) return bad_request("Manifest must be a list.\n");
  if (list->size() > kManifestEntriesMax) {
    return Failure(kTooLarge, fmt::format("Number of segments, including inline data, must be <= {}", kManifestEntriesMax));
  }
  std::vector<ManifestEntry> entries;
  std::string problems;
  for (std::size_t i = 0; i < list->size(); ++i) {
    auto entry = parse_entry((*list)[i], self, i + 1 == list->size());
    if (entry) {
      entries.push_back(*std::move(entry));
    } else {
      problems += fmt::format("Index {}: {}\n", i, entry.error().message);
    }
  }
  if (!problems.empty()) return bad_request(std::move(problems));
  const auto stored = std::ranges::count_if(entries, [](const ManifestEntry& entry) { return entry.path.has_value(); });
  if (entries.empty()) return bad_request("A manifest needs at least one segment.\n");
  if (stored == 0) return bad_request("Inline data segments require at least one object-backed segment.\n");
  if (static_cast<std::size_t>(stored) > kManifestObjectsMax) {
    return Failure(kTooLarge, fmt::format("Number of object-backed segments must be <= {}", kManifestObjectsMax));
  }
  return entries;
}

std::string format_manifest(const std::vector<objects::Segment>& segments) {
  boost::json::array list;
  for (const objects::Segment& segment : segments) {
    boost::json::object entry;
    if (segment.key.empty()) {
      entry["data"] = base64_encode(as_bytes(segment.data));
    } else {
      entry["etag"] = segment.etag;
      entry["path"] = fmt::format("/{}/{}", segment.bucket, segment.key);
      if (const auto& range = segment.range)
        entry["range"] = fmt::format("{}-{}", range->offset, range->offset + range->length - 1);
      entry["size_bytes"] = segment.size;
    }
    list.emplace_back(std::move(entry));
  }
  return boost::json::serialize(list);
}

}  // namespace gabion::gateway::swift
