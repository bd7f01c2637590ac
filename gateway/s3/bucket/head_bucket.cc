// HeadBucket: https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadBucket.html
#include <fmt/ranges.h>

#include <string>
#include <vector>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/s3/operations.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/public_buckets.h"
#include "gateway/objects/stamp.h"
#include "gateway/s3/owner.h"
#include "gateway/s3/replication.h"

namespace gabion::gateway::s3 {
namespace {

bool is_asked_version_undone(const Request& request, const objects::DiskRestore& restore, std::string_view origin) {
  const auto words = split(request.head.get(objects::kUndoneHeader), ' ');
  if (words.size() != 2) return false;
  const auto stamp = objects::Stamp::parse(words[0]);
  const auto key = hex_decode(words[1]);
  return stamp && key && objects::is_undone_replica(restore, origin, *key, *stamp);
}

}  // namespace

task<S3Result<>> head_bucket(const Service& service, Request& request) {
  // On request only, because it costs a read of the metadata. Listing the bucket would tell the caller the same.
  if (request.head.get("x-gabion-usage") == "true" && !request.bucket.share) {
    const std::vector<metadata::Bucket> bucket(1, request.bucket.record);
    CO_TRY(const auto sizes, co_await service.buckets.sizes(request, bucket));
    request.exchange.set_header("x-gabion-bytes", std::to_string(sizes.front().bytes));
    request.exchange.set_header("x-gabion-objects", std::to_string(sizes.front().objects));
    CO_TRY(const auto upload_bytes, co_await service.buckets.upload_bytes(request, bucket));
    request.exchange.set_header("x-gabion-upload-bytes", std::to_string(upload_bytes.front()));
    if (objects::is_public_bucket(request.bucket)) {
      request.exchange.set_header("x-gabion-public-path", objects::visitor_path(request.bucket.record));
    }
  }
  if (request.head.find(objects::kAskStampHeader) != nullptr) {
    const objects::Stamp stamp = objects::stamp_of(request.version_ids, request.bucket.record.id(), metadata::Version());
    request.exchange.set_header(objects::kOriginHeader, stamp.origin);
    if (const auto& restore = request.bucket.restore) {
      request.exchange.set_header(objects::kFormerOriginsHeader, fmt::format("{}", fmt::join(restore->former_origins(), ",")));
      if (is_asked_version_undone(request, *restore, stamp.origin)) request.exchange.set_header(objects::kUndoneHeader, "true");
    }
  }
  identify_cluster(service, request);
  request.exchange.set_header("x-amz-bucket-region", service.options.region);
  request.exchange.set_header("x-amz-bucket-arn", bucket_arn(request.target.bucket));
  request.exchange.set_header("x-amz-access-point-alias", "false");
  request.exchange.set_header("Content-Type", "application/xml");
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
