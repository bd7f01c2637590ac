// Put, Get and DeleteObjectTagging, and the same for buckets:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectTagging.html, API_PutBucketTagging.html
#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/object_tags.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/origin.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/tags.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kTaggingBytesMax = 128 * KiB;  // 50 tags of the longest text, each character escaped
constexpr ErrorCode kNoTags{"NoSuchTagSet", 404, "The TagSet does not exist"};

// The version whose tags the request is about.
task<S3Result<metadata::Version>> find_tagged(const Service& service, const Request& request) {
  CO_TRY(auto object, co_await find_requested(service, request, metadata::Metadata::With::version));
  co_return std::move(object.version);
}

task<S3Result<>> change_tags(const Service& service, const Request& request, TagSet tags) {
  CO_TRY(const metadata::Version version, co_await find_tagged(service, request));
  metadata::Command command;
  auto& change = *command.mutable_change_version();
  change.set_bucket(request.bucket.record.id());
  change.set_key(request.target.key);
  change.set_version_id(version.version_id());
  set_origin(request, request.head.method == "DELETE" ? metadata::CAUSE_DELETE_TAGS : metadata::CAUSE_PUT_TAGS, command);
  *change.mutable_tags()->mutable_tags() = std::move(tags);
  CO_CHECK(co_await commit(service, request, std::move(command)));
  co_return S3Result<>();
}

}  // namespace

task<S3Result<>> get_object_tagging(const Service& service, Request& request) {
  CO_TRY(const metadata::Version version, co_await find_tagged(service, request));
  co_return co_await respond_xml(request, tagging_xml(version.tags()));
}

// Policies may ask for the new tags, so they decide when the body is known.
task<S3Result<>> put_object_tagging(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kTaggingBytesMax));
  auto tags = parse_tagging(std::move(body), kObjectTagsMax);
  request.sent_tags = tags ? *tags : TagSet();
  const std::string_view action = request.has_parameter("versionId") ? "s3:PutObjectVersionTagging" : "s3:PutObjectTagging";
  CO_TRY(auto version, named_version(request));
  CO_CHECK(co_await authorize_with_tags(service, request, request.bucket, {action}, request.target.key, std::move(version)));
  CO_TRY(auto checked, std::move(tags));
  CO_CHECK(co_await change_tags(service, request, std::move(checked)));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_object_tagging(const Service& service, Request& request) {
  CO_CHECK(co_await change_tags(service, request, TagSet()));
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

task<S3Result<>> get_bucket_tagging(const Service& service, Request& request) {
  co_return co_await respond_document(service, request, metadata::DOCUMENT_TAGGING, kNoTags);
}

task<S3Result<>> put_bucket_tagging(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kTaggingBytesMax));
  CO_TRY(const auto tags, parse_tagging(std::move(body), kBucketTagsMax));
  CO_CHECK(co_await set_document(service, request, metadata::DOCUMENT_TAGGING, tagging_xml(tags)));
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_bucket_tagging(const Service& service, Request& request) {
  co_return co_await respond_removed(service, request, metadata::DOCUMENT_TAGGING);
}

}  // namespace gabion::gateway::s3
