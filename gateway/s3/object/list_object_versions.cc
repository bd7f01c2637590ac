// ListObjectVersions: https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectVersions.html
#include "common/storage_classes.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/listing.h"
#include "gateway/s3/minio.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/version_operations.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/vocabulary.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kVersionEntryBytes = 420;  // what a version takes in XML, about

S3Error invalid_marker(std::string text, std::string_view value) {
  return S3Error(kInvalidArgument, std::move(text))
      .with("ArgumentName", "version-id-marker")
      .with("ArgumentValue", std::string(value));
}

// Where the page goes on; the version is nullopt where it is behind all those of the key.
struct VersionMarkers {
  VersionMarkers() = default;
  std::string key;
  std::optional<std::string> version;
};

S3Result<VersionMarkers> read_markers(const Request& request) {
  VersionMarkers out;
  TRY(out.key, read_position(request, "key-marker"));
  const std::string* text = request.find_parameter("version-id-marker");
  if (!text) return out;
  if (text->empty())
    return out.key.empty() ? S3Result<VersionMarkers>(out)
                           : invalid_marker("A version-id marker cannot be empty.", "");
  if (out.key.empty()) return invalid_marker("A version-id marker cannot be specified without a key marker.", *text);
  out.version = parse_version_text(request.version_ids, *text);
  if (!out.version) return invalid_marker("Invalid version id specified", *text);
  return out;
}

task<S3Result<metadata::VersionPage>> read_versions(const Service& service, const Request& request, const ListingQuery& query,
                                                const VersionMarkers& markers) {
  metadata::ListVersionsRequest list;
  list.prefix = query.prefix;
  list.delimiter = query.delimiter;
  list.key_marker = markers.key;
  list.version_marker = markers.version;
  list.limit = query.limit;
  CO_TRY(auto page, co_await service.objects.list_versions(request, std::move(list)));
  for (metadata::ListedVersion& version : page.versions) show_linked_content(version);
  co_return page;
}

void write_content(XmlWriter& xml, const metadata::ListedVersion& version) {
  xml.text("ETag", quoted_etag(etag_text(version.etag, version.etag_parts)));
  if (const ChecksumKind* kind = checksum_kind(version.checksum_algorithm)) {
    xml.text("ChecksumAlgorithm", kind->name);
    xml.text("ChecksumType", checksum_type(version.checksum_composite));
  }
  xml.number("Size", version.size);
  xml.text("StorageClass", class_text(version.storage_class));
}

void write_version(XmlWriter& xml, const Request& request, const metadata::ListedVersion& version, KeyEncoding encoding,
                   std::string_view owner, std::string_view more) {
  const std::string_view tag = version.delete_marker ? "DeleteMarker" : "Version";
  xml.open(tag);
  write_name(xml, "Key", version.key, encoding);
  xml.text("VersionId", version_text(request.version_ids, version.version_id));
  xml.boolean("IsLatest", version.current);
  xml.date("LastModified", version.modified / 1000000 * 1000000);
  if (!version.delete_marker) write_content(xml, version);
  write_owner(xml, owner);
  xml.raw(more);
  xml.close(tag);
}

std::string to_xml(const Request& request, const ListingQuery& query, const VersionMarkers& markers,
                   const metadata::VersionPage& page, const std::vector<std::string>& more) {
  XmlWriter xml("ListVersionsResult", XmlWriter::Namespace::s3, 1024 + page.versions.size() * kVersionEntryBytes);
  xml.text("Name", request.target.bucket);
  write_name(xml, "Prefix", query.prefix, query.encoding);
  write_name(xml, "KeyMarker", markers.key, query.encoding);
  xml.text("VersionIdMarker", markers.version ? version_text(request.version_ids, *markers.version) : std::string());
  if (page.truncated) {
    write_name(xml, "NextKeyMarker", page.next_key_marker, query.encoding);
    if (page.next_version_marker) xml.text("NextVersionIdMarker", version_text(request.version_ids, *page.next_version_marker));
  }
  xml.number("MaxKeys", query.limit);
  if (!query.delimiter.empty()) write_name(xml, "Delimiter", query.delimiter, query.encoding);
  xml.boolean("IsTruncated", page.truncated);
  if (query.encoding == KeyEncoding::url) xml.text("EncodingType", "url");
  const std::string& bucket_owner = request.bucket.record.owner();
  for (std::size_t i = 0; i < page.versions.size(); ++i) {
    const metadata::ListedVersion& version = page.versions[i];
    write_version(xml, request, version, query.encoding, version.owner.empty() ? bucket_owner : version.owner, more[i]);
  }
  write_common_prefixes(xml, page.common_prefixes, query.encoding);
  return std::move(xml).finish();
}

}  // namespace

task<S3Result<>> list_object_versions(const Service& service, Request& request) {
  CO_TRY(const ListingQuery query, read_listing_query(request, "max-keys"));
  CO_TRY(const VersionMarkers markers, read_markers(request));
  CO_TRY(const auto page, co_await read_versions(service, request, query, markers));
  std::vector<std::string> more(page.versions.size());
  const bool with_metadata = asks_for_listed_metadata(request);
  for (std::size_t i = 0; with_metadata && i < more.size(); ++i) {
    const metadata::ListedVersion& version = page.versions[i];
    if (version.delete_marker) continue;
    std::string id = version_text(request.version_ids, version.version_id);
    CO_TRY(more[i], co_await listed_metadata(service, request, version.key, std::move(id)));
  }
  co_return co_await respond_xml(request, to_xml(request, query, markers, page, more));
}

}  // namespace gabion::gateway::s3
