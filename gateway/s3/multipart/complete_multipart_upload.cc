// CompleteMultipartUpload: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CompleteMultipartUpload.html
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/s3/access.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/disk_headers.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/lifecycle_dates.h"
#include "gateway/s3/locations.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/request_bodies.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kPartListBytesMax = 4 * MiB;  // 10,000 parts with the longest checksum

S3Result<> check_object_size(const Request& request, std::uint64_t size) {
  const std::string* expected = request.find_header("x-amz-mp-object-size");
  if (!expected || parse_u64(*expected) == size) return {};
  return S3Error(kInvalidRequest, "The provided 'x-amz-mp-object-size' header value " + *expected +
                                      " does not match what was computed: " + std::to_string(size));
}

S3Result<> check_checksum_type(const Request& request, bool composite) {
  const std::string* type = request.find_header("x-amz-checksum-type");
  if (!type || *type == checksum_type(composite)) return {};
  return S3Error(kInvalidRequest, "The upload was created using the " + std::string(checksum_type(composite)) +
                                      " checksum mode. The complete request must use the same checksum mode.");
}

S3Error wrong_object_checksum(const ChecksumKind& kind) {
  return S3Error(kBadDigest, "The " + to_lower(kind.name) + " you specified did not match the calculated checksum.");
}

// The checksum of the object that the client may send along.
S3Result<> check_object_checksum(const Request& request, const metadata::Version& version) {
  const ChecksumKind* kind = checksum_kind(version.checksum().algorithm());
  if (!kind) return {};
  TRY_OK(check_checksum_type(request, version.checksum().composite()));
  const std::string* sent = request.head.find(kind->header);
  // A composite value may come with or without its "-N".
  if (!sent || *sent == checksum_text(version.checksum(), version.etag_parts())) return {};
  if (*sent == checksum_text(version.checksum().value())) return {};
  return wrong_object_checksum(*kind);
}

// A completion needs no checksum, but those that it has must be of the kind that the upload has.
S3Result<> check_as_begun(const Request& request, const metadata::Upload& upload, const std::vector<PartToComplete>& parts) {
  const ChecksumKind* const begun = checksum_kind(upload.checksum_algorithm());
  if (!begun) return {};
  TRY_OK(check_checksum_type(request, upload.checksum_composite()));
  for (const http::Header& header : request.head.headers) {
    const ChecksumKind* const kind = checksum_of_header(header.name);
    if (kind && kind != begun) return wrong_object_checksum(*begun);
  }
  for (const PartToComplete& part : parts) {
    const ChecksumKind* const kind = checksum_kind(part.checksum.algorithm());
    if (!kind || kind == begun) continue;
    return S3Error(kBadDigest, "The " + to_lower(kind->name) + " you specified for part " + std::to_string(part.number) +
                                   " did not match what we received.");
  }
  return {};
}

std::string to_xml(const Request& request, const metadata::Version& version) {
  XmlWriter xml("CompleteMultipartUploadResult");
  xml.text("Location", object_location(request));
  xml.text("Bucket", request.target.bucket);
  xml.text("Key", request.target.key);
  xml.text("ETag", quoted_etag(etag_text(version)));
  write_checksum(xml, version.checksum(), version.etag_parts());
  write_checksum_type(xml, version.checksum());
  return std::move(xml).finish();
}

task<S3Result<std::vector<PartToComplete>>> read_request(const Service& service, Request& request) {
  PayloadOptions options;
  options.checksum_is_of_object = true;
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, options));
  CO_TRY(auto body, co_await payload->read_all(kPartListBytesMax));
  if (body.empty()) {
    // There are no parts by which to recognize a repeated completion, so an unknown upload is reported first.
    const objects::UploadRef upload = requested_upload(request);
    CO_CHECK(co_await service.uploads.find(request, upload));
  }
  co_return parse_complete(std::move(body));
}

}  // namespace

task<S3Result<>> complete_multipart_upload(const Service& service, Request& request) {
  objects::CompleteOptions options;
  CO_TRY(options.parts, co_await read_request(service, request));
  options.conditions = write_conditions(request);
  CO_CHECK(read_disk_completion(request, options));
  if (request.has_header("x-amz-server-side-encryption-customer-key")) {
    CO_TRY(options.customer_key, read_customer_key(service, request, KeyOf::target));
  }
  options.check_upload = [&](const metadata::Upload& upload) { return check_as_begun(request, upload, options.parts); };
  options.check_object = [&](const metadata::Version& version) -> S3Result<> {
    TRY_OK(check_object_size(request, version.size()));
    return check_object_checksum(request, version);
  };
  const objects::UploadRef upload = requested_upload(request);
  CO_TRY(const objects::Stored stored, co_await service.uploads.complete(request, upload, options));

  if (!stored.version.version_id().empty()) set_version_headers(request, stored.version);
  if (has_lifecycle(request)) co_await tell_expiration(service, request, stored.version);
  set_encryption_headers(request, stored.encryption);
  co_return co_await respond_xml(request, to_xml(request, stored.version));
}

}  // namespace gabion::gateway::s3
