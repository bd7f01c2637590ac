// Get and PutBucketVersioning: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketVersioning.html
#include "gateway/s3/lock_bodies.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/version_operations.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/vocabulary.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kVersioningBytesMax = 64 * KiB;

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
  objects::VersioningChange change;
  change.versioning = wanted.versioning;
  change.mfa_delete = wanted.mfa_delete;
  change.mfa = request.header("x-amz-mfa");
  CO_CHECK(co_await service.buckets.set_versioning(request, change));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
