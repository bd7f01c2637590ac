// CreateMultipartUpload: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateMultipartUpload.html
#include "common/text.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/lifecycle_dates.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/replication.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/write_headers.h"

namespace gabion::gateway::s3 {
namespace {

// The checksum the object will have. Without an algorithm it follows from whatever the parts bring.
S3Result<> read_checksum_plan(const Request& request, metadata::Upload& upload) {
  const std::string* name = request.find_header("x-amz-checksum-algorithm");
  const std::string* type = request.find_header("x-amz-checksum-type");
  if (!name) {
    if (!type) return {};
    return S3Error(kInvalidRequest, "The x-amz-checksum-type header can only be used with the x-amz-checksum-algorithm header.");
  }
  TRY(const ChecksumKind* kind, checksum_of_name(*name));
  bool composite = kind->algorithm != metadata::CRC64NVME;
  if (type) {
    if (*type != "COMPOSITE" && *type != "FULL_OBJECT") {
      return S3Error(kInvalidRequest, "Value for x-amz-checksum-type header is invalid.");
    }
    composite = *type == "COMPOSITE";
  }
  if (composite ? !can_be_composite(*kind) : !can_be_full_object(*kind)) {
    return S3Error(kInvalidRequest, std::string("The ")
                                        .append(checksum_type(composite))
                                        .append(" checksum type cannot be used with the ")
                                        .append(to_lower(kind->name))
                                        .append(" checksum algorithm."));
  }
  upload.set_checksum_algorithm(kind->algorithm);
  upload.set_checksum_composite(composite);
  return {};
}

// 0 if the client does not announce it.
S3Result<std::uint64_t> read_announced_size(const Request& request) {
  const std::string* text = request.find_header("x-gabion-size");
  const std::optional<std::uint64_t> size = text ? parse_u64(*text) : 0;
  if (size && *size <= objects::kObjectBytesMax) return *size;
  return invalid_argument("A size is a number of bytes, up to 5 TiB.", "x-gabion-size", *text);
}

}  // namespace

task<S3Result<>> create_multipart_upload(const Service& service, Request& request) {
  CO_CHECK(refuse_version_id(request));
  metadata::Upload plan;
  CO_CHECK(read_checksum_plan(request, plan));
  const auto algorithm = plan.checksum_algorithm();
  const bool composite = plan.checksum_composite();
  objects::WriteOptions options;
  CO_CHECK(read_write_options(service, request, options));
  options.binds_upload = write_conditions(request).has_value();
  CO_CHECK(read_attributes(request, options.attributes));
  CO_TRY(options.replica, read_stamp(request));
  CO_TRY(const std::uint64_t size, read_announced_size(request));
  CO_TRY(const auto begun, co_await service.uploads.begin(request, request.target.key, options, algorithm, composite, size));

  if (has_lifecycle(request)) co_await tell_abortion(service, request, service.clock.wall());

  if (const ChecksumKind* kind = checksum_kind(algorithm)) {
    request.exchange.set_header("x-amz-checksum-algorithm", kind->name);
    request.exchange.set_header("x-amz-checksum-type", checksum_type(composite));
  }
  set_encryption_headers(request, begun.encryption);
  XmlWriter xml("InitiateMultipartUploadResult");
  xml.text("Bucket", request.target.bucket);
  xml.text("Key", request.target.key);
  xml.text("UploadId", begun.id);
  co_return co_await respond_xml(request, std::move(xml).finish());
}

}  // namespace gabion::gateway::s3
