// AbortMultipartUpload: https://docs.aws.amazon.com/AmazonS3/latest/API/API_AbortMultipartUpload.html
#include "gateway/s3/access.h"
#include "gateway/s3/operations.h"

namespace gabion::gateway::s3 {

task<S3Result<>> abort_multipart_upload(const Service& service, Request& request) {
  const objects::UploadRef upload = requested_upload(request);
  CO_CHECK(co_await service.uploads.abort(request, upload));
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
