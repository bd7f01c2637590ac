// PutObject: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/lifecycle_dates.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/object/append_object.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/replication.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/write_headers.h"

namespace gabion::gateway::s3 {
namespace {

// What is computed where the client sends no checksum of its own.
S3Result<metadata::ChecksumAlgorithm> checksum_to_compute(const Request& request) {
  const std::string* const name = request.find_header("x-amz-checksum-algorithm");
  if (!name) return metadata::CRC64NVME;
  TRY(const ChecksumKind* kind, checksum_of_name(*name));
  return kind->algorithm;
}

}  // namespace

task<S3Result<>> put_object(const Service& service, Request& request) {
  CO_CHECK(refuse_version_id(request));
  const bool appends = request.has_header(kWriteOffset);
  if (appends) {
    CO_TRY(const bool appended, co_await append_if_there(service, request));
    if (appended) co_return S3Result<>();
  }
  objects::WriteOptions options;
  CO_CHECK(read_write_options(service, request, options));
  CO_CHECK(read_attributes(request, options.attributes));
  CO_TRY(options.replica, read_stamp(request));
  options.appendable = appends;
  if (request.route->run == &post_object) options.cause = metadata::CAUSE_POST;
  CO_TRY(const auto algorithm, checksum_to_compute(request));
  CO_TRY(const auto body, open_upload(service, request, algorithm));
  CO_TRY(const objects::Stored stored, co_await service.objects.put(request, request.target.key, *body, options));

  if (has_lifecycle(request)) co_await tell_expiration(service, request, stored.version);
  request.exchange.set_header("ETag", quoted_etag(etag_text(stored.version)));
  set_checksum_headers(request, body->checksum(), 0);
  if (!stored.version.version_id().empty()) set_version_headers(request, stored.version);
  set_encryption_headers(request, stored.encryption);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
