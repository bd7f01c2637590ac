// POST of an object, which replaces its metadata.
#include "gateway/swift/object/object_headers.h"
#include "gateway/swift/ownership.h"
#include "gateway/swift/routes.h"

namespace gabion::gateway::swift {
namespace {

constexpr int kPostAttempts = 8;  // while other clients replace the object

// Returns the version as it is afterwards.
task<Outcome<metadata::Version>> replace_attributes(const Service& service, const Request& request) {
  const objects::ObjectRef object(request.target.object);
  const bool hides_expired = !opens_expired(service, request);
  CO_TRY(const auto seen, co_await service.layer.objects.find_changeable(request, "s3:PutObject", object.key, hides_expired));
  if (!seen) co_return Failure(s3::kNoSuchKey);
  metadata::Version version = *seen;
  clear_object_headers(version);
  version.clear_content_type();
  CO_CHECK(read_object_headers(service, request, version));
  objects::Change change;
  change.seen = &*seen;
  metadata::ChangeVersion::Attributes& attributes = change.attributes.emplace();
  if (!version.content_type().empty()) attributes.set_content_type(version.content_type());
  *attributes.mutable_headers() = version.headers();
  *attributes.mutable_user_metadata() = version.user_metadata();
  attributes.set_delete_at_us(version.delete_at_us());
  if (version.has_link()) *attributes.mutable_link() = version.link();
  CO_CHECK(co_await service.layer.objects.update(request, object, change));
  co_return version;
}

}  // namespace

task<Outcome<>> post_object(const Service& service, Request& request) {
  const objects::BucketRef container = request.container();
  const objects::Intent intent("s3:PutObject", request.target.object);
  CO_CHECK(co_await service.layer.buckets.open(request, container, intent));
  if (!request.target.get("version-id").empty()) co_return bad_request("POST to a specific version is not allowed");
  if (request.head.find("x-symlink-target")) co_return bad_request("A PUT request is required to set a symlink target");
  auto posted = co_await replace_attributes(service, request);
  for (int attempt = 1; attempt < kPostAttempts && !posted && posted.error().code == &objects::kChangedMeanwhile; ++attempt) {
    posted = co_await replace_attributes(service, request);
  }
  CO_CHECK(posted);
  if (!is_link(*posted, metadata::LINK_SYMLINK)) co_return co_await request.respond_empty(202);
  // The metadata went to the symlink. The client may repeat the request for its target.
  request.set_header("Location", symlink_path(request, posted->link()));
  if (!posted->link().etag().empty()) request.set_header("X-Symlink-Target-Etag", posted->link().etag());
  co_return co_await request.respond_empty(307);
}

}  // namespace gabion::gateway::swift
