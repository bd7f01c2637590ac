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

// The checksum of the object that the client may send along.
S3Result<> check_object_checksum(const Request& request, const metadata::Version& version) {
  const std::string* type = request.find_header("x-amz-checksum-type");
  if (type && version.checksum().algorithm() != metadata::CHECKSUM_NONE &&
      *type != checksum_type(version.checksum().composite())) {
    return S3Error(kInvalidRequest, "The upload was created using the " +
                                        std::string(checksum_type(version.checksum().composite())) +
                                        " checksum mode. The complete request must use the same checksum mode.");
  }
  const ChecksumKind* kind = checksum_kind(version.checksum().algorithm());
  if (!kind) return {};
  const std::string* sent = request.head.find(kind->header);
  // A composite value may come with or without its "-N".
  if (!sent || *sent == checksum_text(version.checksum(), version.etag_parts())) return {};
  if (*sent == checksum_text(version.checksum().value())) return {};
  return S3Error(kBadDigest, std::string("The ")
                                 .append(to_lower(kind->name))
                                 .append(" you specified did not match the calculated checksum."));
}

// A completion needs no checksum, but one that it has must be of the kind that the upload has.
S3Result<> check_as_begun(const Request& request, const metadata::Upload& upload) {
  for (const http::Header& header : request.head.headers) {
    if (const ChecksumKind* kind = checksum_of_header(header.name)) TRY_OK(objects::check_part_checksum(upload, kind->algorithm));
  }
  return {};
}

std::string location(const Request& request) {
  const std::string scheme = request.head.encrypted ? "https://" : "http://";
  std::string out = scheme + std::string(request.head.get("host"));
  if (!request.target.virtual_host) out.append("/").append(request.target.bucket);
  out.append("/");
  percent_append(out, request.target.key, Slash::keep);
  return out;
}

std::string to_xml(const Request& request, const metadata::Version& version) {
  XmlWriter xml("CompleteMultipartUploadResult");
  xml.text("Location", location(request));
  xml.text("Bucket", request.target.bucket);
  xml.text("Key", request.target.key);
  xml.text("ETag", quoted_etag(etag_text(version)));
  write_checksum(xml, version.checksum(), version.etag_parts());
  write_checksum_type(xml, version.checksum());
  return std::move(xml).finish();
}

task<S3Result<std::vector<PartToComplete>>> read_request(Request& request) {
  PayloadOptions options;
  options.checksum_is_of_object = true;
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, options));
  CO_TRY(auto body, co_await payload->read_all(kPartListBytesMax));
  co_return parse_complete(std::move(body));
}

}  // namespace

task<S3Result<>> complete_multipart_upload(const Service& service, Request& request) {
  objects::CompleteOptions options;
  CO_TRY(options.parts, co_await read_request(request));
  options.conditions = write_conditions(request);
  CO_CHECK(read_disk_completion(request, options));
  if (request.has_header("x-amz-server-side-encryption-customer-key")) {
    CO_TRY(options.customer_key, read_customer_key(service, request, KeyOf::target));
  }
  options.check_upload = [&](const metadata::Upload& upload) { return check_as_begun(request, upload); };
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
