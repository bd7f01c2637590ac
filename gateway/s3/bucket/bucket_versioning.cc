// Get and PutBucketVersioning: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketVersioning.html
#include "gateway/s3/catalog.h"
#include "gateway/s3/lock_bodies.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/second_factor.h"
#include "gateway/s3/version_operations.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kVersioningBytesMax = 64 * KiB;
constexpr ErrorCode kVersioningLocked{"InvalidBucketState", 409,
    "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed."};

}  // namespace

task<S3Result<>> get_bucket_versioning(const Service&, Request& request) {
  const metadata::Bucket& bucket = request.bucket.record;
  XmlWriter xml("VersioningConfiguration");
  if (keeps_versions(bucket)) {
    xml.text("Status", bucket.versioning() == metadata::VERSIONING_ENABLED ? "Enabled" : "Suspended");
  }
  if (bucket.mfa_delete()) xml.text("MfaDelete", "Enabled");
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> put_bucket_versioning(const Service& service, Request& request) {
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, PayloadOptions()));
  CO_TRY(auto body, co_await payload->read_all(kVersioningBytesMax));
  CO_TRY(const VersioningBody wanted, parse_versioning(std::move(body)));
  const metadata::Bucket& bucket = request.bucket.record;
  const bool mfa_delete = wanted.mfa_delete.value_or(bucket.mfa_delete());
  if (mfa_delete && document_revision(bucket, metadata::DOCUMENT_LIFECYCLE) != 0) {
    co_return S3Error(kVersioningLocked, "Mfa Authentication is not supported on a bucket with lifecycle configuration.");
  }
  if (mfa_delete || bucket.mfa_delete()) CO_CHECK(co_await check_second_factor(service, request));
  metadata::Command command;
  auto& set = *command.mutable_set_versioning();
  set.set_bucket(bucket.id());
  set.set_versioning(wanted.versioning);
  set.set_mfa_delete(mfa_delete);
  const auto result = co_await service.metadata.commit(request.context, std::move(command));
  if (!result) co_return failure(request, result.error());
  if (result->outcome() == metadata::LOCKED) co_return S3Error(kVersioningLocked);
  if (result->outcome() != metadata::APPLIED) co_return refusal(request, *result);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
