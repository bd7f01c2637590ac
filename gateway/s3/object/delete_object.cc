// DeleteObject: https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteObject.html
#include "common/text.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/origin.h"
#include "gateway/s3/second_factor.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

S3Error invalid_header(std::string_view name, std::string_view value) {
  return S3Error(kInvalidArgument)
      .with("ArgumentName", std::string(name))
      .with("ArgumentValue", std::string(value));
}

S3Result<> read_conditions(const Request& request, metadata::DeleteObject& command) {
  if (auto conditions = write_conditions(request)) *command.mutable_conditions() = *std::move(conditions);
  if (const std::string* text = request.find_header("x-amz-if-match-size")) {
    const auto size = parse_u64(*text);
    if (!size) return invalid_header("x-amz-if-match-size", *text);
    command.set_if_size(*size);
  }
  if (const std::string* text = request.find_header("x-amz-if-match-last-modified-time")) {
    auto at = parse_http_date(*text);
    if (!at) at = parse_iso_date(*text);
    if (!at) return invalid_header("x-amz-if-match-last-modified-time", *text);
    command.set_if_modified_us(*at);
  }
  return {};
}

// Which version is to go, and whether the sender may have it: nullopt where the key is to be deleted.
task<S3Result<>> name_version(const Service& service, const Request& request, metadata::DeleteObject& command) {
  CO_TRY(const auto id, named_version(request));
  if (!id) co_return S3Result<>();
  if (request.bucket.record.mfa_delete()) CO_CHECK(co_await check_second_factor(service, request));
  command.set_version_id(*id);
  command.set_bypass_governance(bypasses_governance(service, request, request.target.key));
  co_return S3Result<>();
}

}  // namespace

task<S3Result<>> delete_object(const Service& service, Request& request) {
  metadata::Command command;
  auto& remove = *command.mutable_delete_object();
  CO_CHECK(read_conditions(request, remove));
  const metadata::Bucket& bucket = request.bucket.record;
  remove.set_bucket(bucket.id());
  remove.set_key(request.target.key);
  remove.set_versioning(bucket.versioning());
  CO_CHECK(co_await name_version(service, request, remove));
  set_origin(request, metadata::CAUSE_PLAIN, command);
  auto result = co_await commit(service, request, std::move(command));
  // What is not there is deleted already.
  if (!result && result.error().code != &kNoSuchKey) co_return result.error();
  if (result && result->has_version()) set_version_headers(request, result->version());
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
