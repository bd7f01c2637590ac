// Get and PutBucketLogging: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLogging.html
#include "gateway/s3/bucket/logging_body.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kLoggingBodyMax = 128 * KiB;  // 100 grants
constexpr ErrorCode kInvalidLogTarget{"InvalidTargetBucketForLogging", 400,
                                      "The target bucket for logging does not exist, or is not owned by you."};

// As on AWS, the policy that lets the logs in may come later.
task<S3Result<>> check_log_target(const Service& service, const Request& request, Logging& logging) {
  const metadata::Bucket& source = request.bucket.record;
  const std::string name = logging.target();
  auto named = objects::BucketRef::parse(name);
  if (named.tenant.empty()) named.tenant = source.owner();
  CO_TRY(const auto target, co_await service.buckets.peek(request, named));
  const std::string key = logging.prefix() + "x";
  if (!target || target->record.owner() != source.owner() || !check_key(key) || objects::climbs_out(key)) {
    co_return S3Error(kInvalidLogTarget).with("TargetBucket", name);
  }
  if (!logging.grants().empty()) CO_CHECK(check_acl(*target, source.owner(), *decode_acl(logging.grants())));
  logging.set_target(target->record.name());
  co_return S3Result<>();
}

}  // namespace

task<S3Result<>> get_bucket_logging(const Service& service, Request& request) {
  CO_TRY(const auto document, co_await service.buckets.document(request, metadata::DOCUMENT_LOGGING));
  std::optional<Logging> logging;
  if (document && !logging.emplace().ParseFromString(document->content())) {
    co_return failure(request, Error(Errc::corrupt, "the logging configuration of a bucket cannot be read"));
  }
  if (logging) logging->set_target(std::string(parse_bucket_name(logging->target(), {}).bucket));
  co_return co_await respond_xml(request, logging_xml(logging));
}

task<S3Result<>> put_bucket_logging(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kLoggingBodyMax));
  CO_TRY(auto logging, parse_logging(std::move(body), service.credentials));
  if (logging) CO_CHECK(co_await check_log_target(service, request, *logging));
  const std::string text = logging ? logging->SerializeAsString() : std::string();
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_LOGGING, text));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
