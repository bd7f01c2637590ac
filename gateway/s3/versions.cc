#include "gateway/s3/versions.h"

#include "common/text.h"
#include "gateway/s3/access.h"
#include "gateway/s3/disk_headers.h"
#include "gateway/s3/encryption.h"

namespace gabion::gateway::s3 {
namespace {

S3Error marker_is_named(const Request& request, const metadata::Version& marker) {
  set_version_headers(request, marker);
  request.exchange.set_header("Allow", "DELETE");
  request.exchange.set_header("Last-Modified", http_date(marker.modified_us()));
  return S3Error(kMethodNotAllowed).with("Method", request.head.method).with("ResourceType", "DeleteMarker");
}

// A lookup that failed at a delete marker says so in headers.
S3Error lookup_error(const Request& request, const std::optional<metadata::Version>& marker, const S3Error& error) {
  if (!marker) return error;
  const bool reads = request.head.method == "GET" || request.head.method == "HEAD";
  if (error.code != &kNoSuchKey || !reads || request.has_parameter("tagging")) return marker_is_named(request, *marker);
  set_version_headers(request, *marker);
  return error;
}

}  // namespace

void set_version_headers(const Request& request, const metadata::Version& version) {
  if (!keeps_versions(request.bucket.record)) return;
  request.exchange.set_header("x-amz-version-id", version_text(request.version_ids, version.version_id()));
  if (version.delete_marker()) request.exchange.set_header("x-amz-delete-marker", "true");
  else set_node_headers(request, version);
}

task<S3Result<metadata::Object>> find_requested(const Service& service, const Request& request, std::string_view action) {
  std::optional<metadata::Version> marker;
  objects::ReadOptions options;
  options.with_content = false;
  options.marker = &marker;
  const objects::ObjectRef object = requested_object(request);
  auto found = co_await service.objects.inspect(request, action, object, options);
  if (!found) co_return lookup_error(request, marker, found.error());
  set_version_headers(request, found->version);
  co_return found;
}

task<S3Result<>> open_requested(const Service& service, const Request& request, bool with_content, objects::OpenObject& out,
                                std::string_view action) {
  std::optional<metadata::Version> marker;
  objects::ReadOptions options;
  options.with_content = with_content;
  options.marker = &marker;
  CO_TRY(options.customer_key, read_key_to_read(service, request));
  const objects::ObjectRef object = requested_object(request);
  const auto found = co_await service.objects.open_into(out, request, object, options, action);
  if (!found) co_return lookup_error(request, marker, found.error());
  set_version_headers(request, out.symlink ? *out.symlink : out.version());
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
