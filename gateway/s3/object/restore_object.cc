#include "gateway/s3/object/restore_object.h"

#include <fmt/format.h>

#include "common/text.h"
#include "gateway/aws/xml_fields.h"
#include "gateway/s3/access.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/versions.h"
#include "gateway/upkeep/due.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kRestoreBytesMax = 64 * KiB;
constexpr std::uint64_t kRestoreDaysMax = 30'000;
constexpr ErrorCode kNotTiered{"InvalidObjectState", 403, "Restore is not allowed for the object's current storage class"};
constexpr ErrorCode kRestoreInProgress{"RestoreAlreadyInProgress", 409, "Object restore is already in progress"};

}  // namespace

S3Result<std::uint32_t> parse_restore(std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "RestoreRequest"));
  // Every restore begins at once, whichever speed it asks for.
  TRY(const XmlFields fields, fields_of(document.root(), {"Days", "GlacierJobParameters", "Tier", "Description"}));
  const XmlElement* const given = find_field(fields, "Days");
  const std::uint64_t days = given == nullptr ? 0 : parse_u64(trimmed_text(*given)).value_or(0);
  if (days == 0 || days > kRestoreDaysMax) return S3Error(kInvalidArgument, "A restore needs Days, from 1 to 30000.");
  return static_cast<std::uint32_t>(days);
}

task<S3Result<>> restore_object(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kRestoreBytesMax));
  CO_TRY(const metadata::Object seen, co_await find_requested(service, request, "s3:RestoreObject"));
  CO_TRY(const std::uint32_t days, parse_restore(std::move(body)));
  if (seen.version.tier() == 0) co_return S3Error(kNotTiered);
  const WallMicros now = service.clock.believed();
  const bool is_repeated = seen.version.restored_until_us() > now;
  if (is_repeated) {
    CO_TRY(const bool is_complete, co_await service.objects.is_restored(request, seen));
    if (!is_complete) co_return S3Error(kRestoreInProgress);
  }
  objects::Change change;
  change.restored_until = upkeep::midnight_after(now, days, service.options.lifecycle_day);
  change.seen = &seen.version;
  const objects::ObjectRef object = requested_object(request);
  CO_CHECK(co_await service.objects.update(request, object, change));
  co_await request.exchange.respond(is_repeated ? 200 : 202, {});
  co_return S3Result<>();
}

task<S3Result<>> tell_restore(const Service& service, Request& request, const metadata::Object& object) {
  const WallMicros until = object.version.restored_until_us();
  if (until <= service.clock.believed()) co_return S3Result<>();
  CO_TRY(const bool is_complete, co_await service.objects.is_restored(request, object));
  const std::string complete = fmt::format(R"(ongoing-request="false", expiry-date="{}")", http_date(until));
  request.exchange.set_header("x-amz-restore", is_complete ? complete : R"(ongoing-request="true")");
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
