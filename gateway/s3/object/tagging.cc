// Put, Get and DeleteObjectTagging, and the same for buckets:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectTagging.html, API_PutBucketTagging.html
#include "gateway/s3/access.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/tags.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr ErrorCode kNoTags{"NoSuchTagSet", 404, "The TagSet does not exist"};

task<S3Result<>> change_tags(const Service& service, const Request& request, std::string_view action, TagSet tags) {
  CO_TRY(const metadata::Object seen, co_await find_requested(service, request, action));
  objects::Change change;
  change.tags = std::move(tags);
  change.deletes_tags = request.head.method == "DELETE";
  change.seen = &seen.version;
  const objects::ObjectRef object = requested_object(request);
  co_return co_await service.objects.update(request, object, change);
}

}  // namespace

task<S3Result<>> get_object_tagging(const Service& service, Request& request) {
  CO_TRY(const metadata::Object object, co_await find_requested(service, request, "s3:GetObjectTagging"));
  co_return co_await respond_xml(request, tagging_xml(object.version.tags()));
}

// Policies may ask for the new tags, so they decide when the body is known.
task<S3Result<>> put_object_tagging(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kTaggingBytesMax));
  auto tags = parse_tagging(std::move(body), kObjectTagsMax);
  request.sent_tags = tags ? *tags : TagSet();
  const objects::ObjectRef object = requested_object(request);
  CO_CHECK(co_await service.objects.authorize(request, "s3:PutObjectTagging", object));
  CO_TRY(auto checked, std::move(tags));
  CO_CHECK(co_await change_tags(service, request, "s3:PutObjectTagging", std::move(checked)));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_object_tagging(const Service& service, Request& request) {
  CO_CHECK(co_await change_tags(service, request, "s3:DeleteObjectTagging", TagSet()));
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

task<S3Result<>> get_bucket_tagging(const Service& service, Request& request) {
  co_return co_await respond_document(service, request, metadata::DOCUMENT_TAGGING, kNoTags);
}

task<S3Result<>> put_bucket_tagging(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kTaggingBytesMax));
  CO_TRY(const auto tags, parse_tagging(std::move(body), kBucketTagsMax));
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_TAGGING, tagging_xml(tags)));
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_bucket_tagging(const Service& service, Request& request) {
  co_return co_await respond_removed(service, request, metadata::DOCUMENT_TAGGING);
}

}  // namespace gabion::gateway::s3
