// PUT of an object: its content, a symlink, the manifest of a large object, or an older version that becomes current again.
#include <fmt/format.h>

#include "common/encoding.h"
#include "gateway/http/content_types.h"
#include "gateway/http/parsed_body.h"
#include "gateway/swift/limits.h"
#include "gateway/swift/object/archive.h"
#include "gateway/swift/object/large_objects.h"
#include "gateway/swift/object/object_headers.h"
#include "gateway/swift/object/writing.h"
#include "gateway/swift/routes.h"

namespace gabion::gateway::swift {
namespace {

constexpr std::size_t kMd5Bytes = 16;

task<Outcome<ByteView>> next_request_bytes(http::Exchange& exchange) {
  const auto piece = co_await exchange.read_body();
  if (!piece) co_return body_failure(piece.error());
  co_return *piece;
}

task<Outcome<>> put_content(const Service& service, Request& request, const objects::WriteOptions& options) {
  if (request.head.content_length.value_or(0) > kObjectBytesMax) {
    co_return Failure(kTooLarge, fmt::format("An upload has at most {} bytes. Use a large object.", kObjectBytesMax));
  }
  objects::PlainBodyOptions promise;
  promise.length = request.head.content_length;
  promise.lanes = service.layer.md5_lanes();
  if (const std::string_view etag = bare_etag(request.head.get("etag")); !etag.empty()) {
    promise.md5 = hex_decode(etag);
    if (!promise.md5 || promise.md5->size() != kMd5Bytes)
      co_return Failure(kEtagMismatch, "The ETag header is not an MD5 digest");
  }
  const auto body = objects::plain_body([&request] { return next_request_bytes(request.exchange); }, promise);
  CO_TRY(const objects::Stored stored, co_await store_object(service, request, *body, options));
  co_return co_await respond_created(request, stored.version);
}

task<Outcome<>> put_symlink(const Service& service, Request& request, objects::WriteOptions& options) {
  CO_CHECK(co_await expect_no_body(request, "Symlink requests require a zero byte body"));
  CO_CHECK(co_await read_symlink(service, request, options.attributes));
  const auto body = objects::text_body({});
  CO_TRY(const objects::Stored stored, co_await store_object(service, request, *body, options));
  co_return co_await respond_created(request, stored.version);
}

task<Outcome<>> put_manifest(const Service& service, Request& request, objects::WriteOptions& options) {
  if (options.attributes.has_link() || request.head.find("x-symlink-target")) {
    co_return bad_request("A static large object cannot also be a dynamic one or a symlink");
  }
  const auto text = co_await http::read_parsed_body(request.exchange, kManifestBytesMax);
  if (!text && text.error().code != Errc::too_large) co_return body_failure(text.error());
  if (!text) co_return Failure(kTooLarge, fmt::format("Manifest File > {} bytes", kManifestBytesMax));
  co_return co_await store_manifest(service, request, *text, options);
}

// Versions are immutable and ordered, so the old one is copied.
task<Outcome<>> promote_version(const Service& service, Request& request, const objects::WriteOptions& options) {
  if (request.target.get("version-id") == "null") co_return bad_request("Invalid version parameter");
  CO_CHECK(co_await expect_no_body(request, "PUT version-id requests require a zero byte body"));
  CO_TRY(const objects::ObjectRef object, named_object(request));
  const objects::Source source = stored_source(request.container(), object);
  objects::CopyOptions copy;
  copy.write = options;
  copy.describe = [](const objects::OpenObject& old) -> Outcome<metadata::Version> { return old.version(); };
  CO_TRY(const objects::Stored stored, co_await service.layer.objects.copy(request, source, object.key, copy));
  co_return co_await respond_created(request, stored.version);
}

}  // namespace

task<Outcome<>> put_object(const Service& service, Request& request) {
  objects::WriteOptions options;
  CO_CHECK(co_await open_for_writing(service, request, options));
  if (!request.head.content_length && !request.head.chunked) co_return Failure(kLengthRequired);
  if (!request.target.get("version-id").empty()) co_return co_await promote_version(service, request, options);
  CO_CHECK(read_object_headers(service, request, options.attributes));
  const bool is_manifest = request.target.get("multipart-manifest") == "put";
  if (!is_manifest && request.head.find("x-symlink-target")) co_return co_await put_symlink(service, request, options);
  if (options.attributes.content_type().empty()) {
    options.attributes.set_content_type(std::string(http::guess_content_type(request.target.object)));
  }
  if (is_manifest) co_return co_await put_manifest(service, request, options);
  if (request.head.find("x-static-large-object")) {
    co_return bad_request("X-Static-Large-Object is a reserved header. A static large object needs ?multipart-manifest=put.");
  }
  co_return co_await put_content(service, request, options);
}

}  // namespace gabion::gateway::swift
