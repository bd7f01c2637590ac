#include "gateway/s3/versions.h"

#include "common/text.h"
#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kNull = "null";

S3Error marker_is_named(const Request& request, const metadata::Version& marker) {
  set_version_headers(request, marker);
  request.exchange.set_header("Allow", "DELETE");
  request.exchange.set_header("Last-Modified", http_date(marker.modified_us()));
  return S3Error(kMethodNotAllowed).with("Method", request.head.method).with("ResourceType", "DeleteMarker");
}

// Of a key that is not there: whether it was deleted, which costs another look at buckets that keep versions alone.
task<std::optional<metadata::Version>> find_delete_marker(const Service& service, const Request& request) {
  metadata::ListVersionsRequest list;
  list.bucket = request.bucket.record.id();
  list.prefix = request.target.key;
  list.limit = 1;
  const auto page = co_await service.metadata.list_versions(request.context, std::move(list));
  if (!page || page->versions.empty()) co_return std::nullopt;
  const metadata::ListedVersion& newest = page->versions.front();
  if (newest.key != request.target.key || !newest.delete_marker) co_return std::nullopt;
  metadata::Version marker;
  marker.set_version_id(newest.version_id);
  marker.set_delete_marker(true);
  marker.set_modified_us(newest.modified);
  co_return marker;
}

task<S3Result<metadata::Object>> find_named(const Service& service, const Request& request, metadata::Metadata::With with) {
  CO_TRY(const auto id, named_version(request));
  CO_TRY(auto named, co_await find_version(service, request, request.bucket, request.target.key, *id, with));
  if (named.version.delete_marker()) co_return marker_is_named(request, named.version);
  set_version_headers(request, named.version);
  co_return named;
}

task<S3Result<metadata::Object>> find_current(const Service& service, const Request& request, metadata::Metadata::With with) {
  auto found = co_await service.metadata.object(request.context, request.bucket.record.id(), request.target.key, with);
  const auto admitted = admit_to_found(service, request, request.bucket, request.target.key, found);
  if (admitted) {
    set_version_headers(request, found->version);
    co_return std::move(*found);
  }
  if (admitted.error().code != &kNoSuchKey || !keeps_versions(request.bucket.record)) co_return admitted.error();
  const auto marker = co_await find_delete_marker(service, request);
  const bool reads = request.head.method == "GET" || request.head.method == "HEAD";
  if (marker && !reads) co_return marker_is_named(request, *marker);
  if (marker) set_version_headers(request, *marker);
  co_return admitted.error();
}

}  // namespace

std::string version_text(const OpaqueIds& ids, std::string_view id) { return id.empty() ? std::string(kNull) : ids.text(id); }

std::optional<std::string> parse_version_text(const OpaqueIds& ids, std::string_view text) {
  return text == kNull ? std::string() : ids.parse(text);
}

S3Result<std::optional<std::string>> named_version(const Request& request) {
  const std::string* text = request.find_parameter("versionId");
  if (!text) return std::optional<std::string>();
  auto id = parse_version_text(request.version_ids, *text);
  if (id && (id->empty() || keeps_versions(request.bucket.record))) return id;
  return S3Error(kInvalidArgument, text->empty() ? "Version id cannot be the empty string" : "Invalid version id specified")
      .with("ArgumentName", "versionId")
      .with("ArgumentValue", *text);
}

void set_version_headers(const Request& request, const metadata::Version& version) {
  if (!keeps_versions(request.bucket.record)) return;
  request.exchange.set_header("x-amz-version-id", version_text(request.version_ids, version.version_id()));
  if (version.delete_marker()) request.exchange.set_header("x-amz-delete-marker", "true");
}

task<S3Result<metadata::Object>> find_requested(const Service& service, const Request& request, metadata::Metadata::With with) {
  return request.has_parameter("versionId") ? find_named(service, request, with) : find_current(service, request, with);
}

task<S3Result<metadata::Object>> find_version(const Service& service, const Request& request, const KnownBucket& bucket,
                                              std::string key, std::string id, metadata::Metadata::With with) {
  auto found = co_await service.metadata.version(request.context, bucket.record.id(), key, id, with);
  if (found) {
    CO_CHECK(authorize_object(service, request, bucket, bucket.undecided, key, found->version));
    co_return *std::move(found);
  }
  if (found.error().code != Errc::not_found) co_return failure(request, found.error());
  CO_CHECK(authorize_absence(service, request, bucket, key));
  co_return S3Error(kNoSuchVersion).with("Key", std::move(key)).with("VersionId", version_text(request.version_ids, id));
}

}  // namespace gabion::gateway::s3
