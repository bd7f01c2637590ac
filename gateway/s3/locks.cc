#include "gateway/s3/locks.h"

#include "common/log.h"
#include "common/text.h"
#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/lock_bodies.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kLockMode = "x-amz-object-lock-mode";
constexpr std::string_view kLockUntil = "x-amz-object-lock-retain-until-date";
constexpr std::string_view kLegalHold = "x-amz-object-lock-legal-hold";
constexpr std::size_t kSentLockBytesMax = 4 * KiB;

S3Result<> read_retention(const Service& service, const Request& request, metadata::Lock& lock) {
  const std::string* mode = request.find_header(kLockMode);
  const std::string* until = request.find_header(kLockUntil);
  if (!mode && !until) return {};
  if (!mode || !until) {
    return invalid_argument(
        "x-amz-object-lock-retain-until-date and x-amz-object-lock-mode must both be supplied",
        mode ? kLockUntil : kLockMode, "");
  }
  const auto known = parse_lock_mode(*mode);
  if (!known) return invalid_argument("Unknown wormMode directive.", kLockMode, *mode);
  const auto time = parse_iso_date(*until);
  if (!time) return invalid_argument("The retain until date must be provided in ISO 8601 format", kLockUntil, *until);
  if (*time <= service.clock.wall()) return invalid_argument("The retain until date must be in the future!", kLockUntil, *until);
  TRY_OK(authorize(service, request, request.bucket, "s3:PutObjectRetention", request.target.key));
  lock.set_mode(*known);
  lock.set_until_us(*time);
  return {};
}

S3Result<> read_legal_hold(const Service& service, const Request& request, metadata::Lock& lock) {
  const std::string* hold = request.find_header(kLegalHold);
  if (!hold) return {};
  if (*hold != "ON" && *hold != "OFF") return invalid_argument("Legal Hold must be either of 'ON' or 'OFF'", kLegalHold, *hold);
  TRY_OK(authorize(service, request, request.bucket, "s3:PutObjectLegalHold", request.target.key));
  lock.set_legal_hold(*hold == "ON");
  return {};
}

// What the bucket locks by default. Where it cannot be read any more nothing is stored: it would not be locked.
task<S3Result<DefaultRetention>> default_retention(const Service& service, const Request& request) {
  const metadata::Bucket& bucket = request.bucket.record;
  if (document_revision(bucket, metadata::DOCUMENT_OBJECT_LOCK) == 0) co_return DefaultRetention();
  auto document = co_await service.metadata.document(request.context, bucket.id(), metadata::DOCUMENT_OBJECT_LOCK);
  if (!document && document.error().code == Errc::not_found) co_return DefaultRetention();
  if (!document) co_return failure(request, document.error());
  auto retention = parse_lock_configuration(std::move(*document->mutable_content()));
  if (retention) co_return *retention;
  LOG(error, "s3", "the object lock configuration of a bucket cannot be read", field("bucket", bucket.id()));
  co_return S3Error(kInternalError);
}

}  // namespace

S3Result<> read_lock(const Service& service, const Request& request, metadata::Version& version) {
  version.clear_lock();
  const bool asked = request.has_header(kLockMode) || request.has_header(kLockUntil) || request.has_header(kLegalHold);
  if (!asked) return {};
  if (!request.bucket.record.object_lock()) return S3Error(kInvalidRequest, "Bucket is missing Object Lock Configuration");
  TRY_OK(read_retention(service, request, *version.mutable_lock()));
  return read_legal_hold(service, request, *version.mutable_lock());
}

task<S3Result<>> retain_by_default(const Service& service, const Request& request, metadata::Version& version) {
  if (version.lock().mode() != metadata::LOCK_NONE) co_return S3Result<>();
  CO_TRY(const DefaultRetention retention, co_await default_retention(service, request));
  if (retention.mode == metadata::LOCK_NONE) co_return S3Result<>();
  version.mutable_lock()->set_mode(retention.mode);
  version.mutable_lock()->set_until_us(retention.until(service.clock.wall()));
  co_return S3Result<>();
}

task<S3Result<metadata::Lock>> read_sent_lock(Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kSentLockBytesMax));
  if (request.has_parameter("retention")) co_return parse_retention(std::move(body));
  CO_TRY(const bool hold, parse_legal_hold(std::move(body)));
  metadata::Lock out;
  out.set_legal_hold(hold);
  co_return out;
}

void set_lock_headers(const Service& service, const Request& request, const metadata::Version& version) {
  if (!version.has_lock()) return;
  const auto may = [&](std::string_view action) {
    return authorize(service, request, request.bucket, action, request.target.key).has_value();
  };
  const metadata::Lock& lock = version.lock();
  if (lock.mode() != metadata::LOCK_NONE && may("s3:GetObjectRetention")) {
    request.exchange.set_header(kLockMode, lock_mode_name(lock.mode()));
    request.exchange.set_header(kLockUntil, iso_date(lock.until_us()));
  }
  if (may("s3:GetObjectLegalHold")) request.exchange.set_header(kLegalHold, lock.legal_hold() ? "ON" : "OFF");
}

bool bypasses_governance(const Service& service, const Request& request, std::string_view key) {
  return equals_ignoring_case(request.header("x-amz-bypass-governance-retention"), "true") &&
         authorize(service, request, request.bucket, "s3:BypassGovernanceRetention", key).has_value();
}

}  // namespace gabion::gateway::s3
