#include "gateway/s3/locks.h"

#include "common/log.h"
#include "common/text.h"
#include "gateway/s3/access.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/lock_bodies.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kLockMode = "x-amz-object-lock-mode";
constexpr std::string_view kLockUntil = "x-amz-object-lock-retain-until-date";
constexpr std::string_view kLegalHold = "x-amz-object-lock-legal-hold";
constexpr std::size_t kSentLockBytesMax = 4 * KiB;

S3Result<> read_retention(const Service& service, const Request& request, objects::WriteOptions& options) {
  const std::string* mode = request.find_header(kLockMode);
  const std::string* until = request.find_header(kLockUntil);
  if (!mode && !until) return {};
  if (!mode || !until) {
    return S3Error(kInvalidArgument, "x-amz-object-lock-retain-until-date and x-amz-object-lock-mode must both be supplied")
        .with("ArgumentName", std::string(mode ? kLockUntil : kLockMode));
  }
  const auto known = parse_lock_mode(*mode);
  if (!known) return invalid_argument("Unknown wormMode directive.", kLockMode, *mode);
  const auto time = parse_iso_day_or_date(*until);
  if (!time) return invalid_argument("The retain until date must be provided in ISO 8601 format", kLockUntil, *until);
  if (*time <= service.clock.wall()) return invalid_argument("The retain until date must be in the future!", kLockUntil, *until);
  options.retention.emplace().set_mode(*known);
  options.retention->set_until_us(*time);
  return {};
}

S3Result<> read_legal_hold(const Request& request, objects::WriteOptions& options) {
  const std::string* hold = request.find_header(kLegalHold);
  if (!hold) return {};
  if (*hold != "ON" && *hold != "OFF") return invalid_argument("Legal Hold must be either of 'ON' or 'OFF'", kLegalHold, *hold);
  options.legal_hold = *hold == "ON";
  return {};
}

}  // namespace

S3Result<> read_lock(const Service& service, const Request& request, objects::WriteOptions& options) {
  const bool asked = request.has_header(kLockMode) || request.has_header(kLockUntil) || request.has_header(kLegalHold);
  if (!asked) return {};
  TRY_OK(objects::check_lockable(request.bucket.record));
  TRY_OK(read_retention(service, request, options));
  return read_legal_hold(request, options);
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
    return service.objects.allows(request, action, request.target.key);
  };
  const metadata::Lock& lock = version.lock();
  if (lock.mode() != metadata::LOCK_NONE && may("s3:GetObjectRetention")) {
    request.exchange.set_header(kLockMode, lock_mode_name(lock.mode()));
    request.exchange.set_header(kLockUntil, iso_date(lock.until_us()));
  }
  if (had_legal_hold(version) && may("s3:GetObjectLegalHold")) {
    request.exchange.set_header(kLegalHold, lock.legal_hold() ? "ON" : "OFF");
  }
}

// A stored lock may lack Lock.hold_off, so one without a retention is taken for a hold that is off.
bool had_legal_hold(const metadata::Version& version) {
  const metadata::Lock& lock = version.lock();
  return version.has_lock() && (lock.legal_hold() || lock.hold_off() || lock.mode() == metadata::LOCK_NONE);
}

bool asks_to_bypass_governance(const Request& request) {
  return equals_ignoring_case(request.header("x-amz-bypass-governance-retention"), "true");
}

objects::RemoveOptions read_remove_options(const Request& request) {
  objects::RemoveOptions out;
  out.bypass_governance = asks_to_bypass_governance(request);
  out.mfa = request.header("x-amz-mfa");
  out.marker_fails_conditions = true;
  return out;
}

}  // namespace gabion::gateway::s3
