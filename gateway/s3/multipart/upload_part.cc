// UploadPart: https://docs.aws.amazon.com/AmazonS3/latest/API/API_UploadPart.html
#include "gateway/s3/access.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/numbers.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/write_headers.h"

namespace gabion::gateway::s3 {

task<S3Result<>> upload_part(const Service& service, Request& request) {
  objects::PartOptions options;
  CO_TRY(options.number, parse_part_number(request.parameter("partNumber")));
  const objects::UploadRef named = requested_upload(request);
  CO_TRY(const metadata::Upload upload, co_await service.uploads.find(request, named));
  CO_TRY(options.customer_key, read_customer_key(service, request, KeyOf::target));
  CO_TRY(const auto body, open_upload(service, request, objects::part_checksum(upload)));
  CO_TRY(const objects::StoredPart stored, co_await service.uploads.put_part(request, upload, *body, options));

  request.exchange.set_header("ETag", quoted_etag(etag_text(stored.part.md5(), 0)));
  if (const ChecksumKind* kind = checksum_kind(stored.part.checksum().algorithm())) {
    request.exchange.set_header(kind->header, checksum_text(stored.part.checksum().value()));
  }
  set_encryption_headers(request, stored.encryption);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
