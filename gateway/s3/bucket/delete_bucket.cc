// DeleteBucket: https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucket.html
#include "gateway/s3/minio.h"
#include "gateway/s3/operations.h"

namespace gabion::gateway::s3 {

task<S3Result<>> delete_bucket(const Service& service, Request& request) {
  const auto removed = co_await service.buckets.remove(request);
  if (!removed && removed.error().code == &kBucketNotEmpty && asks_to_force_deletion(request)) co_return no_forced_deletion();
  CO_CHECK(removed);
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
