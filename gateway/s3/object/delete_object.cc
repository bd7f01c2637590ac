// DeleteObject: https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteObject.html
#include "common/text.h"
#include "gateway/s3/access.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/disk_headers.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/replication.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

S3Error invalid_header(std::string_view name, std::string_view value) {
  return S3Error(kInvalidArgument)
      .with("ArgumentName", std::string(name))
      .with("ArgumentValue", std::string(value));
}

S3Result<> read_conditions(const Request& request, objects::Removal& removal) {
  removal.conditions = write_conditions(request);
  TRY_OK(read_disk_conditions(request, removal.conditions));
  if (const std::string* text = request.find_header("x-amz-if-match-size")) {
    const auto size = parse_u64(*text);
    if (!size) return invalid_header("x-amz-if-match-size", *text);
    removal.if_size = *size;
  }
  if (const std::string* text = request.find_header("x-amz-if-match-last-modified-time")) {
    auto at = parse_http_date(*text);
    if (!at) at = parse_iso_day_or_date(*text);
    if (!at) return invalid_header("x-amz-if-match-last-modified-time", *text);
    removal.if_modified = *at;
  }
  return {};
}

}  // namespace

task<S3Result<>> delete_object(const Service& service, Request& request) {
  objects::Removal removal;
  removal.object = requested_object(request);
  CO_CHECK(read_conditions(request, removal));
  CO_TRY(removal.replica, read_stamp(request));
  if (removal.replica && (removal.object.version || removal.conditions || removal.if_size || removal.if_modified)) {
    co_return S3Error(kInvalidRequest, "The replica of a delete marker has neither a version id nor conditions.");
  }
  const objects::RemoveOptions options = read_remove_options(request);
  CO_TRY(const objects::Removed removed, co_await service.objects.remove(request, removal, options));
  if (removed) set_version_headers(request, *removed);
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
