#include "metadata/state/listing.h"

#include "common/planted_bugs.h"
#include "metadata/state/apply.h"
#include "metadata/state/tree_view.h"
#include "metadata/state/wire.h"

namespace gabion::metadata::reads {
namespace {

Error damaged_listing() { return {Errc::corrupt, "a record of the metadata state is damaged"}; }

// Rows of one common prefix that are stepped over before a seek is cheaper.
constexpr int kStepsBeforeSeek = 8;

// Keys that are stepped over because they were deleted, before the page is broken off: some 10 ms.
constexpr std::size_t kDeletedMax = 10'000;

bool decode_checksum(std::string_view bytes, ListedObject& out) {
  WireReader reader(bytes);
  for (Field field; reader.next(field);) {
    if (field.number == Checksum::kAlgorithmFieldNumber) out.checksum_algorithm = static_cast<ChecksumAlgorithm>(field.value);
    if (field.number == Checksum::kCompositeFieldNumber) out.checksum_composite = field.value != 0;
  }
  return reader.ok();
}

void decode_attribute(const Field& field, ListedObject& out) {
  if (field.number == Version::kContentTypeFieldNumber) out.content_type = field.bytes;
  if (field.number == Version::kPostedUsFieldNumber) out.posted = field.value;
  if (field.number == Version::kDeleteAtUsFieldNumber) out.delete_at = field.value;
  if (field.number != Version::kLockFieldNumber) return;
  // A lock that cannot be read holds.
  Lock lock;
  const bool is_held = !lock.ParseFromArray(field.bytes.data(), static_cast<int>(field.bytes.size())) || lock.legal_hold();
  out.locked_until = is_held ? kHeldForEver : lock.mode() == LOCK_NONE ? 0 : lock.until_us();
}

bool decode_link(const Field& field, ListedObject& out) {
  const auto link = std::make_shared<ObjectLink>();
  out.link = link;
  return link->ParseFromArray(field.bytes.data(), static_cast<int>(field.bytes.size()));
}

// The least row that the request allows; empty: there is none.
std::string first_row(const Names& names, const ListRequest& request) {
  const std::string& after = request.after;
  const bool under_prefix = request.exact_after && after.starts_with(request.prefix) && names.common_prefix(after) != after;
  const bool resumes = request.broken_off && !request.reverse;
  return under_prefix || resumes ? keys::row_after_object(request.bucket, after) : names.row_after(after);
}

// A kept folder of a disk has no key once S3 has emptied it. Its links and members remain, so it must not look deleted.
bool is_empty_kept_folder(std::string_view key, std::string_view row) {
  Version folder;
  return key.ends_with('/') && folder.ParseFromArray(row.data(), static_cast<int>(row.size())) && folder.entry().implied() &&
         folder.entry().live() == 0;
}

}  // namespace

std::string end_of(std::string_view prefix, std::string_view asked) {
  std::string end = keys::successor(prefix);
  return !asked.empty() && (end.empty() || asked < end) ? std::string(asked) : end;
}

std::string Names::row_after(std::string_view marker) const {
  if (marker.empty() || marker < prefix) return keys::rows_from(bucket, prefix);
  const std::string_view skipped = marker.starts_with(prefix) ? common_prefix(marker) : std::string_view();
  return skipped.empty() ? keys::row_after_object(bucket, marker) : keys::successor(keys::rows_from(bucket, skipped));
}

void skip_prefix(KvIterator& rows, std::string_view row_prefix) {
  for (int i = 0; i < kStepsBeforeSeek; ++i) {
    if (!rows.valid() || !rows.key().starts_with(row_prefix)) return;
    rows.next();
  }
  // The bounds of the bucket are never the last of all rows, so there always is a successor.
  rows.seek(keys::successor(row_prefix));
}

void skip_back(KvIterator& rows, std::string_view row) {
  for (int i = 0; i < kStepsBeforeSeek; ++i) {
    if (!rows.valid() || rows.key() < row) return;
    rows.next();
  }
  if (rows.valid() && rows.key() >= row) rows.seek(row);
}

// False for a delete marker.
Result<bool> decode_listed(std::string_view row, ListedObject& out, bool attributes) {
  WireReader reader(row);
  bool present = true;
  for (Field field; reader.next(field);) {
    switch (field.number) {
      case Version::kSizeFieldNumber: out.size = field.value; break;
      case Version::kModifiedUsFieldNumber: out.modified = field.value; break;
      case Version::kEtagFieldNumber: out.etag = field.bytes; break;
      case Version::kEtagPartsFieldNumber: out.etag_parts = static_cast<std::uint32_t>(field.value); break;
      case Version::kStorageClassFieldNumber: out.storage_class = field.bytes; break;
      case Version::kDeleteMarkerFieldNumber: present = field.value == 0; break;
      case Version::kOwnerFieldNumber: out.owner = field.bytes; break;
      case Version::kChecksumFieldNumber:
        if (!decode_checksum(field.bytes, out)) return damaged_listing();
        break;
      case Version::kLinkFieldNumber:
        if (!decode_link(field, out)) return damaged_listing();
        break;
      default:
        if (attributes) decode_attribute(field, out);
    }
  }
  if (!reader.ok()) return damaged_listing();
  return present;
}

Result<ObjectPage> list_objects(const State& state, const ListRequest& request) {
  if (needs_view(state, request.bucket)) {
    if (request.reverse) return not_in_reverse();
    return through_view(state, request.bucket, TreeView::Rows::live,
                        [&](const State& flat) { return list_objects(flat, request); });
  }
  ObjectPage page;
  TRY(const Asked asked, asked_rows(state.range, request));
  if (request.limit == 0) return page;
  page.objects.reserve(std::min<std::size_t>(request.limit, 1000));
  const Names names{request.bucket, request.prefix, request.delimiter};
  std::string from = first_row(names, request);
  if (from.empty()) return page;
  from = std::max(from, asked.from);
  const std::string end = end_of(request, asked);
  const bool reverse = request.reverse;
  const auto rows = reverse ? state.store.iterate_backward(Table::objects, from) : state.store.iterate(Table::objects, end);
  std::size_t deleted = 0, bytes = 0;
  for (rows->seek(reverse ? end : from); rows->valid();) {
    const auto [key, current] = keys::key_of_row(rows->key());
    // The other versions of a key; or all of a shorter key, of which the prefix is one with its end: not a match.
    if (!current || key.size() < request.prefix.size()) {
      if (!reverse) skip_prefix(*rows, keys::object_row(request.bucket, key));
      else if (current) rows->next();
      else skip_back(*rows, keys::version_row(request.bucket, key, UINT64_MAX));
      continue;
    }
    const std::string_view common_prefix = names.common_prefix(key);
    const bool full = page.objects.size() + page.common_prefixes.size() == request.limit || bytes >= kListedBytesMax;
    ListedObject object;
    TRY(bool present, decode_listed(rows->value(), object, request.attributes));
    if (!present && state.is_view && !common_prefix.empty()) present = is_empty_kept_folder(key, rows->value());
    if (!present && ++deleted < kDeletedMax) {
      rows->next();
      continue;
    }
    page.truncated = full || !present;
    page.broken_off = page.truncated && page.objects.empty() && page.common_prefixes.empty();
    if (page.broken_off || (full && planted(Bug::skip_at_page_edge))) page.last = key;
    if (page.truncated) break;
    if (!common_prefix.empty()) {
      page.last = page.common_prefixes.emplace_back(common_prefix);
      bytes += common_prefix.size();
      (reverse ? skip_back : skip_prefix)(*rows, keys::rows_from(request.bucket, page.last));
      continue;
    }
    object.key = key;
    bytes += listed_bytes(object);
    page.objects.push_back(std::move(object));
    rows->next();
  }
  TRY_OK(rows->status());
  if (page.objects.empty()) return page;
  const std::string& last_key = page.objects.back().key;
  if (page.last.empty() || (reverse ? last_key < page.last : last_key > page.last)) page.last = last_key;
  return page;
}

namespace {

// Where the page begins, or invalid when the upload of the marker does not exist. Another group knows it when its key is not
// asked for here.
Result<std::string> first_upload(const KvStore& store, const Asked& asked, const ListUploadsRequest& request) {
  const std::string& marker = request.key_marker;
  if (marker.empty() || marker < request.prefix) return keys::uploads_in_order(request.bucket, request.prefix);
  if (!request.upload_id_marker.empty() && asked.has(keys::rows_from(request.bucket, marker))) {
    TRY(const Row row, store.get(Table::other, keys::upload(request.bucket, marker, request.upload_id_marker), ReadMode::wait));
    if (!row) return Error(Errc::invalid, "Invalid uploadId marker");
    TRY(const auto stored, apply::decode_upload(*row));
    return keys::upload_order(request.bucket, marker, stored.upload.initiated_us(), request.upload_id_marker).append(1, '\0');
  }
  const Names names{request.bucket, request.prefix, request.delimiter};
  const auto skipped = marker.starts_with(request.prefix) ? names.common_prefix(marker) : std::string_view();
  if (!skipped.empty()) return keys::successor(keys::uploads_in_order(request.bucket, skipped));
  return keys::uploads_after_key(request.bucket, marker);
}

}  // namespace

Result<UploadPage> list_uploads(const State& state, const ListUploadsRequest& request) {
  UploadPage page;
  TRY(const Asked asked, asked_rows(state.range, request));
  if (request.limit == 0) return page;
  const std::string kind = keys::all_uploads_in_order();
  const Names names{request.bucket, request.prefix, request.delimiter};
  TRY(const std::string from, first_upload(state.store, asked, request));
  const std::string end = end_of(keys::rows_from(request.bucket, request.prefix), asked.to);
  const auto rows = state.store.iterate(Table::other, end.empty() ? keys::successor(kind) : kind + end);
  for (rows->seek(std::max(from, kind + asked.from)); rows->valid();) {
    const auto order = keys::parse_upload_order(rows->key());
    if (!order) return damaged_listing();
    if (order->key.size() < request.prefix.size()) {
      rows->next();
      continue;
    }
    if (page.uploads.size() + page.common_prefixes.size() == request.limit) {
      page.truncated = true;
      break;
    }
    if (const auto common_prefix = names.common_prefix(order->key); !common_prefix.empty()) {
      page.next_key_marker = page.common_prefixes.emplace_back(common_prefix);
      page.next_upload_id_marker.clear();
      skip_prefix(*rows, keys::uploads_in_order(request.bucket, page.next_key_marker));
      continue;
    }
    const std::string upload = keys::upload(request.bucket, order->key, order->id);
    TRY(const Row row, state.store.get(Table::other, upload, ReadMode::wait));
    if (row) {  // it may have ended since the scan began
      TRY(auto stored, apply::decode_upload(*row));
      page.next_key_marker = order->key;
      page.next_upload_id_marker = order->id;
      page.uploads.push_back(std::move(stored.upload));
    }
    rows->next();
  }
  TRY_OK(rows->status());
  return page;
}

}  // namespace gabion::metadata::reads
