// All versions of keys, and one of them by its id.
#include "metadata/state/listing.h"
#include "metadata/state/tree_view.h"
#include "metadata/state/wire.h"

namespace gabion::metadata::reads {
namespace {

constexpr int kVersionRereads = 16;

Result<bool> find(const State& state, const std::string& row, ReadMode mode, Version& version) {
  TRY(const Row value, state.store.get(Table::objects, row, mode));
  if (value && !version.ParseFromString(*value)) return Error(Errc::corrupt, "a record of the metadata state is damaged");
  return value.has_value();
}

// The sequence of a version that is not the current one, and may be gone, as its id tells it; of the null version 0 when there is
// none.
Result<std::uint64_t> sequence_aside(const State& state, BucketId bucket, std::string_view key, std::string_view id,
                                     ReadMode mode) {
  if (id.size() == keys::kVersionIdSize) return keys::sequence_of_version(id);
  if (!id.empty()) return std::uint64_t{0};
  TRY(const Row sequence, state.store.get(Table::other, keys::null_version(bucket, key), mode));
  return sequence ? load_be64(sequence->data()) : 0;
}

Result<std::optional<Version>> find_version(const State& state, BucketId bucket, std::string_view key, std::string_view id,
                                            const Version& current, ReadMode mode) {
  if (current.sequence() != 0 && current.version_id() == id) return std::optional(current);
  TRY(const std::uint64_t sequence, sequence_aside(state, bucket, key, id, mode));
  Version version;
  TRY(const bool found, find(state, keys::version_row(bucket, key, sequence), mode, version));
  return found && version.version_id() == id ? std::optional(std::move(version)) : std::nullopt;
}

WallMicros superseded_in(std::string_view disk_entry) {
  WireReader reader(disk_entry);
  for (Field field; reader.next(field);) {
    if (field.number == DiskEntry::kSupersededUsFieldNumber) return field.value;
  }
  return 0;
}

Result<void> decode_version(std::string_view row, ListedVersion& out, bool attributes) {
  TRY(const bool present, decode_listed(row, out, attributes));
  out.delete_marker = !present;
  WireReader reader(row);
  for (Field field; reader.next(field);) {
    if (field.number == Version::kVersionIdFieldNumber) out.version_id = field.bytes;
    if (field.number == Version::kEntryFieldNumber) out.superseded = superseded_in(field.bytes);
  }
  return {};
}

std::uint64_t sequence_in(std::string_view row) {
  WireReader reader(row);
  for (Field field; reader.next(field);) {
    if (field.number == Version::kSequenceFieldNumber) return field.value;
  }
  return 0;
}

// What a page goes on behind: older versions of a key than one.
struct Behind {
  std::string key;
  std::uint64_t sequence = 0;
  std::string row;  // to begin from: that of the version, or the first of the key where it is gone
};

// nullopt when the request does not begin within the versions of a key. Of a null version that is gone nobody knows the place:
// then the key is listed once more.
Result<std::optional<Behind>> behind_marker(const State& state, const Names& names, const Asked& asked,
                                            const ListVersionsRequest& request) {
  const std::string& key = request.key_marker;
  const bool within = request.version_marker && key.starts_with(request.prefix) && names.common_prefix(key).empty() &&
                      asked.has(keys::rows_from(request.bucket, key));
  if (!within) return std::optional<Behind>();
  Behind behind{key, 0, keys::object_row(request.bucket, key)};
  Version current;
  TRY_OK(find(state, behind.row, ReadMode::wait, current));
  if (current.version_id() == *request.version_marker) behind.sequence = current.sequence();
  if (behind.sequence == 0) {
    TRY(behind.sequence, sequence_aside(state, request.bucket, key, *request.version_marker, ReadMode::wait));
  }
  if (behind.sequence == 0) behind.sequence = UINT64_MAX;
  std::string row = keys::version_row(request.bucket, key, behind.sequence);
  TRY(const Row there, state.store.get(Table::objects, row, ReadMode::wait));
  if (there) behind.row = std::move(row);
  return std::optional(std::move(behind));
}

bool is_full(const VersionPage& page, std::size_t bytes, const ListVersionsRequest& request) {
  return page.versions.size() + page.common_prefixes.size() >= request.limit || bytes >= kListedBytesMax;
}

Result<VersionPage> list_versions_backward(const State& state, const Names& names, const Asked& asked,
                                           const std::optional<Behind>& behind, const ListVersionsRequest& request) {
  const BucketId bucket = request.bucket;
  // Versions of the marker's key up to this one were listed before. An unknown marker has a higher sequence than any version.
  const std::uint64_t listed = behind && behind->sequence < INT64_MAX ? behind->sequence : 0;
  std::string end = end_of(request, asked);
  if (behind) end = std::min(end, keys::version_row(bucket, behind->key, listed));
  else if (!request.key_marker.empty()) end = std::min(end, keys::rows_from(bucket, request.key_marker));
  const auto rows = state.store.iterate_backward(Table::objects, std::max(keys::rows_from(bucket, request.prefix), asked.from));
  VersionPage page;
  std::size_t bytes = 0;
  for (rows->seek(end); rows->valid();) {
    const auto [key, current] = keys::key_of_row(rows->key());
    if (key.size() < request.prefix.size() || (behind && key == behind->key && sequence_in(rows->value()) <= listed)) {
      rows->next();
      continue;
    }
    ListedVersion version;
    TRY_OK(decode_version(rows->value(), version, request.attributes));
    const bool is_same_key = !page.versions.empty() && page.versions.back().key == key;
    if (is_same_key) page.versions.back().superseded = version.modified;
    // An older null version cannot be a marker: a new one would take its id, and the next page would skip those in between.
    page.truncated = is_full(page, bytes, request) && !(is_same_key && page.versions.back().version_id.empty());
    if (page.truncated) break;
    if (const auto common_prefix = names.common_prefix(key); !common_prefix.empty()) {
      page.next_key_marker = page.common_prefixes.emplace_back(common_prefix);
      page.next_version_marker.reset();
      bytes += common_prefix.size();
      skip_back(*rows, keys::rows_from(bucket, page.next_key_marker));
      continue;
    }
    page.next_key_marker = version.key = key;
    page.next_version_marker = version.version_id;
    version.current = current;
    bytes += listed_bytes(version);
    page.versions.push_back(std::move(version));
    rows->next();
  }
  TRY_OK(rows->status());
  return page;
}

}  // namespace

Result<VersionPage> list_versions(const State& state, const ListVersionsRequest& request) {
  if (needs_view(state, request.bucket)) {
    if (request.reverse) return not_in_reverse();
    return through_view(state, request.bucket, TreeView::Rows::all,
                        [&](const State& flat) { return list_versions(flat, request); });
  }
  VersionPage page;
  TRY(const Asked asked, asked_rows(state.range, request));
  if (request.limit == 0) return page;
  const Names names{request.bucket, request.prefix, request.delimiter};
  TRY(const auto behind, behind_marker(state, names, asked, request));
  if (request.reverse) return list_versions_backward(state, names, asked, behind, request);
  const std::string from = behind ? behind->row : names.row_after(request.key_marker);
  if (from.empty()) return page;
  const auto rows = state.store.iterate(Table::objects, end_of(request, asked));
  std::size_t bytes = 0;
  std::string newer_of;        // the key of the row before
  WallMicros newer_since = 0;  // and when that version was made
  for (rows->seek(std::max(from, asked.from)); rows->valid();) {
    const auto [key, current] = keys::key_of_row(rows->key());
    if (key.size() < request.prefix.size()) {  // as in list_objects()
      rows->next();
      continue;
    }
    const bool listed_before = behind && key == behind->key && sequence_in(rows->value()) >= behind->sequence;
    if (!listed_before && is_full(page, bytes, request)) {
      page.truncated = true;
      break;
    }
    if (const auto common_prefix = names.common_prefix(key); !common_prefix.empty()) {
      page.next_key_marker = page.common_prefixes.emplace_back(common_prefix);
      page.next_version_marker.reset();
      bytes += common_prefix.size();
      skip_prefix(*rows, keys::rows_from(request.bucket, page.next_key_marker));
      continue;
    }
    ListedVersion version;
    TRY_OK(decode_version(rows->value(), version, request.attributes));
    version.key = key;
    version.current = current;
    if (!current && version.superseded == 0) version.superseded = newer_of == key ? newer_since : version.modified;
    newer_since = version.modified;
    newer_of = key;
    if (!listed_before) {
      page.next_key_marker = version.key;
      page.next_version_marker = version.version_id;
      bytes += listed_bytes(version);
      page.versions.push_back(std::move(version));
    }
    rows->next();
  }
  TRY_OK(rows->status());
  return page;
}

Result<Object> version(const State& state, BucketId bucket, std::string_view key, std::string_view version_id,
                       Metadata::With with, ReadMode mode) {
  if (!state.range.owns(bucket, key)) {
    return Error(Errc::moved, fmt::format("group {} does not have this key", state.range.group));
  }
  if (needs_view(state, bucket)) {
    return through_view(state, bucket, TreeView::Rows::all,
                        [&](const State& flat) { return version(flat, bucket, key, version_id, with, mode); });
  }
  std::uint64_t seen = 0;
  for (int i = 0; i < kVersionRereads; ++i) {
    Version current;
    TRY_OK(find(state, keys::object_row(bucket, key), mode, current));
    TRY(auto found, find_version(state, bucket, key, version_id, current, mode));
    if (found) {
      Object out{*std::move(found), state.range.group, {}};
      if (with == Metadata::With::version || out.version.manifest() == 0) return out;
      auto whole = manifest(state.store, out.version.manifest(), mode);
      if (!whole && whole.error().code != Errc::not_found) return whole.error();
      if (whole) {
        out.manifest = *std::move(whole);
        TRY_OK(check_manifest_of(out, mode));
        return out;
      }
    }
    // Between the reads it may have become the current version, or gone with its manifest.
    if (i != 0 && current.sequence() == seen) {
      return found ? Error(Errc::corrupt, "a version refers to a manifest that does not exist")
                   : Error(Errc::not_found, "no such version");
    }
    seen = current.sequence();
  }
  return Error(Errc::unavailable, "the object changes faster than it can be read");
}

}  // namespace gabion::metadata::reads
