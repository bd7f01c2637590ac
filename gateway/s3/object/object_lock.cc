// What a bucket locks its versions by, and what locks one of them:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectLockConfiguration.html, API_PutObjectRetention.html,
// API_PutObjectLegalHold.html and their kin.
#include "gateway/s3/catalog.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/lock_bodies.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/version_operations.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kLockBytesMax = 64 * KiB;
constexpr ErrorCode kNoLockConfiguration{"ObjectLockConfigurationNotFoundError", 404,
                                     "Object Lock configuration does not exist for this bucket"};
constexpr ErrorCode kNoLock{"NoSuchObjectLockConfiguration", 404,
                            "The specified object does not have a ObjectLock configuration"};
constexpr ErrorCode kInvalidBucketState{"InvalidBucketState", 409,
                                        "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration"};

S3Result<> check_bucket(const Request& request) {
  if (request.bucket.record.object_lock()) return {};
  return S3Error(kInvalidRequest, "Bucket is missing Object Lock Configuration");
}

// Locks can come to a bucket that keeps versions already, and never go.
task<S3Result<>> enable_locks(const Service& service, const Request& request) {
  const metadata::Bucket& bucket = request.bucket.record;
  if (bucket.object_lock()) co_return S3Result<>();
  if (bucket.versioning() != metadata::VERSIONING_ENABLED) co_return S3Error(kInvalidBucketState);
  metadata::Command command;
  auto& set = *command.mutable_set_versioning();
  set.set_bucket(bucket.id());
  set.set_versioning(metadata::VERSIONING_ENABLED);
  set.set_object_lock(true);
  set.set_mfa_delete(bucket.mfa_delete());
  CO_CHECK(co_await commit(service, request, std::move(command)));
  co_return S3Result<>();
}

// The version with the lock, and the command that changes it.
S3Result<metadata::Command> change_of_requested(const Request& request) {
  TRY(const auto id, named_version(request));
  metadata::Command command;
  auto& change = *command.mutable_change_version();
  change.set_bucket(request.bucket.record.id());
  change.set_key(request.target.key);
  if (id) change.set_version_id(*id);
  return command;
}

}  // namespace

task<S3Result<>> get_object_lock_configuration(const Service& service, Request& request) {
  const metadata::Bucket& bucket = request.bucket.record;
  if (!bucket.object_lock()) co_return S3Error(kNoLockConfiguration).with("BucketName", request.target.bucket);
  std::string xml = lock_configuration_xml(DefaultRetention());
  if (document_revision(bucket, metadata::DOCUMENT_OBJECT_LOCK) != 0) {
    auto document = co_await service.metadata.document(request.context, bucket.id(), metadata::DOCUMENT_OBJECT_LOCK);
    if (!document && document.error().code != Errc::not_found) co_return failure(request, document.error());
    if (document) xml = std::move(*document->mutable_content());
  }
  co_return co_await respond_xml(request, std::move(xml));
}

task<S3Result<>> put_object_lock_configuration(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kLockBytesMax));
  CO_TRY(const DefaultRetention retention, parse_lock_configuration(std::move(body)));
  CO_CHECK(co_await enable_locks(service, request));
  metadata::Command command;
  auto& document = *command.mutable_set_document();
  document.set_bucket(request.bucket.record.id());
  document.set_kind(metadata::DOCUMENT_OBJECT_LOCK);
  document.set_content(lock_configuration_xml(retention));
  CO_CHECK(co_await commit(service, request, std::move(command)));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> get_object_retention(const Service& service, Request& request) {
  CO_CHECK(check_bucket(request));
  CO_TRY(const auto object, co_await find_requested(service, request, metadata::Metadata::With::version));
  const metadata::Lock& lock = object.version.lock();
  if (lock.mode() == metadata::LOCK_NONE) co_return S3Error(kNoLock);
  XmlWriter xml("Retention");
  xml.text("Mode", lock_mode_name(lock.mode()));
  xml.date("RetainUntilDate", lock.until_us());
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> put_object_retention(const Service& service, Request& request) {
  CO_CHECK(check_bucket(request));
  CO_TRY(const metadata::Lock retention, S3Result<metadata::Lock>(*request.sent_lock));
  if (retention.mode() != metadata::LOCK_NONE && retention.until_us() <= service.clock.wall()) {
    co_return S3Error(kInvalidArgument, "The retain until date must be in the future!").with("ArgumentName", "RetainUntilDate");
  }
  CO_TRY(auto command, change_of_requested(request));
  *command.mutable_change_version()->mutable_retention() = retention;
  command.mutable_change_version()->set_bypass_governance(bypasses_governance(service, request, request.target.key));
  CO_CHECK(co_await commit(service, request, std::move(command)));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> get_object_legal_hold(const Service& service, Request& request) {
  CO_CHECK(check_bucket(request));
  CO_TRY(const auto object, co_await find_requested(service, request, metadata::Metadata::With::version));
  if (!object.version.has_lock()) co_return S3Error(kNoLock);
  XmlWriter xml("LegalHold");
  xml.text("Status", object.version.lock().legal_hold() ? "ON" : "OFF");
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> put_object_legal_hold(const Service& service, Request& request) {
  CO_CHECK(check_bucket(request));
  CO_TRY(const metadata::Lock sent, S3Result<metadata::Lock>(*request.sent_lock));
  CO_TRY(auto command, change_of_requested(request));
  command.mutable_change_version()->set_legal_hold(sent.legal_hold());
  CO_CHECK(co_await commit(service, request, std::move(command)));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
