// UploadPartCopy: https://docs.aws.amazon.com/AmazonS3/latest/API/API_UploadPartCopy.html
#include "common/crypto/digest.h"
#include "gateway/s3/access.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/copy_source.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/numbers.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/range.h"
#include "gateway/s3/request_payment.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

S3Result<ByteRange> copied_range(const Request& request, const metadata::Version& source) {
  const std::string* header = request.find_header("x-amz-copy-source-range");
  return header ? parse_copy_range(*header, source.size()) : ByteRange(0, source.size());
}

std::string to_xml(const metadata::Part& part, WallMicros now) {
  XmlWriter xml("CopyPartResult");
  xml.text("ETag", quoted_etag(etag_text(part.md5(), 0)));
  xml.date("LastModified", now / 1000000 * 1000000);
  write_checksum(xml, part.checksum(), 0);
  return std::move(xml).finish();
}

}  // namespace

task<S3Result<>> upload_part_copy(const Service& service, Request& request) {
  objects::PartOptions options;
  CO_TRY(options.number, parse_part_number(request.parameter("partNumber")));
  CO_TRY(const objects::Source source, co_await read_copy_source(service, request));
  const objects::UploadRef named = requested_upload(request);
  CO_TRY(const metadata::Upload upload, co_await service.uploads.find(request, named));
  CO_TRY(options.customer_key, read_customer_key(service, request, KeyOf::target));
  const objects::Uploads::SelectRange select = [&](const objects::OpenObject& object) -> S3Result<ByteRange> {
    TRY_OK(accept_source(service, request, object));
    return copied_range(request, object.version());
  };
  CO_TRY(const objects::StoredPart copied, co_await service.uploads.copy_part(request, upload, source, select, options));
  set_encryption_headers(request, copied.encryption);
  set_payer_header_of_source(request);
  co_return co_await respond_xml(request, to_xml(copied.part, service.clock.wall()));
}

}  // namespace gabion::gateway::s3
