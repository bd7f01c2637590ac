// PutObject: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html
#include "gateway/s3/catalog.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/lifecycle_dates.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/new_access.h"
#include "gateway/s3/object/append_object.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/object_tags.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/origin.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/stored_body.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/write_check.h"

namespace gabion::gateway::s3 {
namespace {

metadata::Command put_command(const Request& request, metadata::BucketId bucket, metadata::Version version,
                              StoredBody& body) {
  metadata::Command command;
  auto& put = *command.mutable_put_object();
  put.set_bucket(bucket);
  put.set_key(request.target.key);
  put.set_versioning(request.bucket.record.versioning());
  version.set_size(body.size);
  version.set_etag(body.md5);
  version.set_writer(writer_of(request));
  *version.mutable_checksum() = body.checksum;
  *put.mutable_version() = std::move(version);
  if (body.size > 0) *put.mutable_manifest() = std::move(body.written.manifest);
  if (auto conditions = write_conditions(request)) *put.mutable_conditions() = *std::move(conditions);
  if (request.has_header(kWriteOffset)) put.mutable_conditions()->set_if_sequence(0);  // it is to be the first
  for (auto& intent : body.written.intents) *put.add_intents() = std::move(intent);
  return command;
}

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
  CO_CHECK(choose_storage_class(service, request));
  if (request.has_header(kWriteOffset)) {
    CO_TRY(const bool appended, co_await append_if_there(service, request));
    if (appended) co_return S3Result<>();
  }
  metadata::Version version;
  CO_CHECK(read_object_headers(request, version));
  CO_CHECK(read_lock(service, request, version));
  CO_CHECK(set_owner_and_acl(service, request, version));
  CO_CHECK(read_tags(service, request, version));
  CO_TRY(const Encryption encryption, co_await choose_encryption(service, request));
  keep_encryption(encryption, version);
  const metadata::Bucket& bucket = request.bucket.record;
  if (bucket.object_lock()) CO_CHECK(co_await retain_by_default(service, request, version));
  CO_TRY(const auto algorithm, checksum_to_compute(request));
  CO_TRY(auto payload, open_upload(service, request, algorithm));
  CO_CHECK(co_await check_write_early(service, request, bucket.id()));

  CO_TRY(auto body, co_await store_body(service, request, std::move(payload), encryption));
  auto command = put_command(request, bucket.id(), std::move(version), body);
  set_origin(request, request.route->run == &post_object ? metadata::CAUSE_POST : metadata::CAUSE_PLAIN, command);
  request.object_size = body.size;
  CO_TRY(const auto result, co_await commit_written(service, request, std::move(command), std::move(body.writer)));

  if (has_lifecycle(request)) co_await tell_expiration(service, request, result.version());
  request.exchange.set_header("ETag", quoted_etag(etag_text(body.md5, 0)));
  set_checksum_headers(request, body.checksum, 0);
  if (!result.version().version_id().empty()) set_version_headers(request, result.version());
  set_encryption_headers(request, encryption);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
