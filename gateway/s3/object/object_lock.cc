// What a bucket locks its versions by, and what locks one of them:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectLockConfiguration.html, API_PutObjectRetention.html,
// API_PutObjectLegalHold.html and their kin.
#include "gateway/s3/access.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/lock_bodies.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/version_operations.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/vocabulary.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kLockBytesMax = 64 * KiB;
constexpr ErrorCode kNoLockConfiguration{"ObjectLockConfigurationNotFoundError", 404,
                                     "Object Lock configuration does not exist for this bucket"};
constexpr ErrorCode kNoLock{"NoSuchObjectLockConfiguration", 404,
                            "The specified object does not have a ObjectLock configuration"};

task<S3Result<>> respond_changed(const Service& service, Request& request, const objects::Change& change) {
  const objects::ObjectRef object = requested_object(request);
  CO_CHECK(co_await service.objects.update(request, object, change));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace

task<S3Result<>> get_object_lock_configuration(const Service& service, Request& request) {
  const metadata::Bucket& bucket = request.bucket.record;
  if (!bucket.object_lock()) co_return S3Error(kNoLockConfiguration).with("BucketName", request.target.bucket);
  CO_TRY(const auto document, co_await service.buckets.document(request, metadata::DOCUMENT_OBJECT_LOCK));
  std::string xml = document ? document->content() : lock_configuration_xml(DefaultRetention());
  co_return co_await respond_xml(request, std::move(xml));
}

task<S3Result<>> put_object_lock_configuration(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kLockBytesMax));
  CO_TRY(const DefaultRetention retention, objects::parse_lock_configuration(std::move(body)));
  CO_CHECK(co_await service.buckets.set_default_retention(request, retention));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> get_object_retention(const Service& service, Request& request) {
  CO_CHECK(objects::check_lockable(request.bucket.record));
  CO_TRY(const auto object, co_await find_requested(service, request, "s3:GetObjectRetention"));
  const metadata::Lock& lock = object.version.lock();
  if (lock.mode() == metadata::LOCK_NONE) co_return S3Error(kNoLock);
  XmlWriter xml("Retention");
  xml.text("Mode", lock_mode_name(lock.mode()));
  xml.date("RetainUntilDate", lock.until_us());
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> put_object_retention(const Service& service, Request& request) {
  CO_CHECK(objects::check_lockable(request.bucket.record));
  objects::Change change;
  CO_TRY(change.retention, S3Result<metadata::Lock>(*request.sent_lock));
  change.bypass_governance = asks_to_bypass_governance(request);
  co_return co_await respond_changed(service, request, change);
}

task<S3Result<>> get_object_legal_hold(const Service& service, Request& request) {
  CO_CHECK(objects::check_lockable(request.bucket.record));
  CO_TRY(const auto object, co_await find_requested(service, request, "s3:GetObjectLegalHold"));
  if (!had_legal_hold(object.version)) co_return S3Error(kNoLock);
  XmlWriter xml("LegalHold");
  xml.text("Status", object.version.lock().legal_hold() ? "ON" : "OFF");
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> put_object_legal_hold(const Service& service, Request& request) {
  CO_TRY(const metadata::Lock sent, S3Result<metadata::Lock>(*request.sent_lock));
  CO_CHECK(objects::check_lockable(request.bucket.record));
  objects::Change change;
  change.legal_hold = sent.legal_hold();
  co_return co_await respond_changed(service, request, change);
}

}  // namespace gabion::gateway::s3
