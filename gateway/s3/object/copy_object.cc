// CopyObject: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CopyObject.html
// The copy shares the source's manifest; its bytes do not move. They are read when the client asks for a checksum that the
// source does not have, and written anew when they are to be encrypted by another key or stored in another class.
#include "gateway/s3/catalog.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/copy_source.h"
#include "gateway/s3/lifecycle_dates.h"
#include "gateway/s3/limits.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/new_access.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/object_tags.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/origin.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/stored_body.h"
#include "gateway/s3/versions.h"
#include "gateway/s3/write_check.h"

namespace gabion::gateway::s3 {
namespace {

// How often a copy starts again because its source was replaced between reading and committing.
constexpr int kCopyAttempts = 4;

enum class Directive { copy, replace };

S3Result<Directive> read_directive(const Request& request, std::string_view name) {
  const std::string_view value = request.header(name);
  if (value.empty() || value == "COPY") return Directive::copy;
  if (value == "REPLACE") return Directive::replace;
  return S3Error(kInvalidArgument, "Unknown metadata directive.")
      .with("ArgumentName", std::string(name))
      .with("ArgumentValue", std::string(value));
}

// A copy onto itself has to change something, or it is a mistake.
S3Result<> check_self_copy(const Request& request, const CopySource& source, metadata::BucketId source_bucket,
                           metadata::BucketId bucket, Directive directive) {
  // To copy an older version is how it becomes the current one again.
  const bool same = source_bucket == bucket && source.key == request.target.key && !source.version;
  const bool changes = directive == Directive::replace || request.has_header("x-amz-storage-class") ||
                       request.has_header("x-amz-server-side-encryption") ||
                       request.has_header("x-amz-server-side-encryption-customer-algorithm") ||
                       request.has_header("x-amz-website-redirect-location");
  if (!same || changes) return {};
  return S3Error(kInvalidRequest,
                 "This copy request is illegal because it is trying to copy an object to itself without changing the "
                 "object's metadata, storage class, website redirect location or encryption attributes.");
}

S3Result<metadata::Version> copied_version(const Request& request, const metadata::Version& source,
                                           Directive directive) {
  metadata::Version out;
  if (directive == Directive::replace) {
    TRY_OK(read_object_headers(request, out));
  } else {
    out = source;
    out.clear_sequence();
    out.clear_version_id();
    out.clear_modified_us();
    out.clear_manifest();
    out.set_storage_class(request.storage_class);
    out.clear_class_since_us();
    TRY_OK(read_redirect_location(request, out));
  }
  out.set_size(source.size());
  out.set_etag(source.etag());
  out.set_etag_parts(source.etag_parts());
  *out.mutable_checksum() = source.checksum();
  out.set_writer(writer_of(request));
  return out;
}

task<S3Result<metadata::Checksum>> compute_checksum(const Service& service, const Request& request,
                                                    const metadata::Object& source, const Encryption& encryption,
                                                    const ChecksumKind* kind) {
  ChecksumStream stream(*kind);
  if (source.version.size() > 0) {
    metadata::Object object = source;
    CO_TRY(const auto reader, co_await open_reader(service, request, encryption, object, 0, source.version.size()));
    while (true) {
      CO_TRY(const Bytes piece, co_await next_to_copy(request, *reader));
      if (piece.empty()) break;
      stream.update(piece.view());
    }
  }
  metadata::Checksum out;
  out.set_algorithm(kind->algorithm);
  out.set_value(stream.finish());
  co_return out;
}

metadata::Command copy_command(const Request& request, metadata::Version version, const metadata::Object& source,
                               StoredBody& rewritten) {
  metadata::Command command;
  auto& put = *command.mutable_put_object();
  put.set_bucket(request.bucket.record.id());
  put.set_key(request.target.key);
  put.set_versioning(request.bucket.record.versioning());
  *put.mutable_version() = std::move(version);
  if (rewritten.writer) {
    *put.mutable_manifest() = std::move(rewritten.written.manifest);
    *put.mutable_manifest()->mutable_parts() = source.manifest.parts();
    for (auto& intent : rewritten.written.intents) *put.add_intents() = std::move(intent);
  } else if (source.version.manifest() != 0) {
    put.mutable_share()->set_manifest(source.version.manifest());
    put.mutable_share()->set_length(source.version.size());
    put.mutable_share()->set_group(source.group);
  }
  if (auto conditions = write_conditions(request)) *put.mutable_conditions() = *std::move(conditions);
  return command;
}

struct Copied {
  Copied() = default;
  bool source_gone = false;
  metadata::Version version;
};

// What a copy is of and to, found once.
struct CopyPlan {
  CopyPlan() = default;
  KnownBucket from;
  CopySource source;
  Directive directive = Directive::copy;
  const ChecksumKind* checksum = nullptr;  // that the copy must have
  Encryption encryption;                   // that it will have
};

// One attempt: read the source, commit its share.
task<S3Result<Copied>> copy_once(const Service& service, const Request& request, const CopyPlan& plan) {
  CO_TRY(const auto object, co_await find_source(service, request, plan.from, plan.source));
  if (object.version.size() > kUploadBytesMax) {
    co_return S3Error(kInvalidRequest,
                      "The specified copy source is larger than the maximum allowable size for a copy source: 5368709120");
  }
  CO_CHECK(co_await make_room(request, object.version.size(), 1));
  CO_TRY(const Encryption from, encryption_to_read(service, request, object.version, KeyOf::source));
  CO_TRY(auto version, copied_version(request, object.version, plan.directive));
  CO_CHECK(read_lock(service, request, version));
  if (request.bucket.record.object_lock()) CO_CHECK(co_await retain_by_default(service, request, version));
  CO_CHECK(set_owner_and_acl(service, request, version));
  CO_CHECK(co_await read_copied_tags(service, request, plan.from, plan.source.key, object.version, version));
  keep_encryption(plan.encryption, version);
  if (plan.encryption.customer) version.set_etag(opaque_digest(service.rng));
  if (plan.checksum && (version.checksum().algorithm() != plan.checksum->algorithm || version.checksum().composite())) {
    CO_TRY(*version.mutable_checksum(), co_await compute_checksum(service, request, object, from, plan.checksum));
  }
  StoredBody rewritten;
  const bool stays = object.version.storage_class() == request.storage_class;
  if (!stays || !are_alike(from, plan.from.record.owner(), plan.encryption, request.bucket.record.owner())) {
    const Recoding recoding{from, plan.encryption, spans_of(object.manifest)};
    CO_TRY(rewritten, co_await store_copy(service, request, object, ByteRange(0, object.version.size()), recoding));
  }
  auto command = copy_command(request, version, object, rewritten);
  if (!rewritten.writer) {
    CO_TRY(*command.mutable_put_object()->mutable_wrapped(),
           co_await keys_for_copy(service, request, plan.from.record, object, ByteRange(0, object.version.size())));
  }
  set_origin(request, metadata::CAUSE_COPY, command);
  auto result = co_await service.metadata.commit(request.context, std::move(command));
  release_if_committed(rewritten.writer.get(), result);
  if (!result) co_return failure(request, result.error());
  Copied out;
  out.source_gone = result->outcome() == metadata::SOURCE_GONE;
  if (!out.source_gone && result->outcome() != metadata::APPLIED) co_return refusal(request, *result);
  version.set_modified_us(result->version().modified_us());
  version.set_version_id(result->version().version_id());
  out.version = std::move(version);
  co_return out;
}

std::string to_xml(const metadata::Version& version) {
  XmlWriter xml("CopyObjectResult");
  xml.text("ETag", quoted_etag(etag_text(version)));
  xml.date("LastModified", version.modified_us() / 1000000 * 1000000);
  write_checksum(xml, version.checksum(), version.etag_parts());
  write_checksum_type(xml, version.checksum());
  return std::move(xml).finish();
}

}  // namespace

task<S3Result<>> copy_object(const Service& service, Request& request) {
  CO_CHECK(refuse_version_id(request));
  if (const std::string* range = request.find_header("x-amz-copy-source-range")) {
    co_return invalid_argument("A range can be copied only into a part of a multipart upload.",
                               "x-amz-copy-source-range", *range);
  }
  CO_TRY(const CopySource source, parse_copy_source(request.header("x-amz-copy-source"), request.version_ids));
  CO_CHECK(choose_storage_class(service, request));
  CopyPlan plan;
  CO_TRY(plan.directive, read_directive(request, "x-amz-metadata-directive"));
  if (const std::string* name = request.find_header("x-amz-checksum-algorithm")) {
    CO_TRY(plan.checksum, checksum_of_name(*name));
  }
  CO_TRY(plan.from, co_await find_source_bucket(service, request, source));
  CO_CHECK(check_self_copy(request, source, plan.from.record.id(), request.bucket.record.id(), plan.directive));
  plan.source = source;
  Copied copied;
  for (int attempt = 0; attempt < kCopyAttempts; ++attempt) {
    // Each time, as the source may be another one by then: no two texts are encrypted with one nonce.
    CO_TRY(plan.encryption, co_await choose_encryption(service, request));
    CO_TRY(copied, co_await copy_once(service, request, plan));
    if (!copied.source_gone) break;
  }
  if (copied.source_gone) co_return S3Error(kServiceUnavailable);
  request.object_size = copied.version.size();
  note_source(request, plan.from, source, copied.version.size());
  if (!copied.version.version_id().empty()) set_version_headers(request, copied.version);
  set_encryption_headers(request, plan.encryption);
  if (has_lifecycle(request)) co_await tell_expiration(service, request, copied.version);
  co_return co_await respond_xml(request, to_xml(copied.version));
}

}  // namespace gabion::gateway::s3
