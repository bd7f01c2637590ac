// Get, Put and DeleteBucketLifecycleConfiguration, and their older forms GetBucketLifecycle and PutBucketLifecycle:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLifecycleConfiguration.html
#include "gateway/s3/bucket/lifecycle_body.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kLifecycleBytesMax = 1 * MiB;  // 1,000 rules with long filters
constexpr ErrorCode kNoLifecycle{"NoSuchLifecycleConfiguration", 404, "The lifecycle configuration does not exist"};
// From which size on objects move to another class: 128 KiB to all that there can be here, by either value. Clients read back
// what they set.
constexpr std::string_view kTransitionSize = "x-amz-transition-default-minimum-object-size";
constexpr std::string_view kAllFrom128K = "all_storage_classes_128K";
constexpr std::string_view kByClass = "varies_by_storage_class";

S3Error no_lifecycle(const Request& request) { return S3Error(kNoLifecycle).with("BucketName", request.target.bucket); }

std::string_view transition_size(const upkeep::Rules& rules) { return rules.small_transitions() ? kByClass : kAllFrom128K; }

S3Result<bool> wants_small_transitions(const Request& request) {
  const std::string* const given = request.find_header(kTransitionSize);
  if (!given || *given == kAllFrom128K) return false;
  if (*given == kByClass) return true;
  return S3Error(kInvalidRequest, "Invalid TransitionDefaultMinimumObjectSize found: " + *given);
}

}  // namespace

task<S3Result<>> get_bucket_lifecycle(const Service& service, Request& request) {
  CO_TRY(const auto document, co_await service.buckets.document(request, metadata::DOCUMENT_LIFECYCLE));
  if (!document) co_return no_lifecycle(request);
  upkeep::Rules rules;
  if (!rules.ParseFromString(document->content())) {
    co_return failure(request, Error(Errc::corrupt, "the lifecycle rules of a bucket cannot be read"));
  }
  request.exchange.set_header(kTransitionSize, transition_size(rules));
  co_return co_await respond_xml(request, lifecycle_xml(rules));
}

task<S3Result<>> put_bucket_lifecycle(const Service& service, Request& request) {
  CO_TRY(const bool small_transitions, wants_small_transitions(request));
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, PayloadOptions()));
  CO_TRY(auto body, co_await payload->read_all(kLifecycleBytesMax));
  CO_TRY(upkeep::Rules rules, parse_lifecycle(std::move(body), service.rng));
  for (const upkeep::Rule& rule : rules.rules()) {
    CO_CHECK(check_lifecycle_rule(service.layer, rule));
    if (!service.options.minio_policies || !is_count_ignored_by_minio(rules, rule)) continue;
    co_return S3Error(kInvalidRequest, "The rule '" + rule.id() + "' would delete versions that MinIO keeps (s3.policy_rules). "
                                       "Filter counts of versions only by prefixes that do not overlap.");
  }
  rules.set_small_transitions(small_transitions);
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_LIFECYCLE, rules.SerializeAsString()));
  request.exchange.set_header(kTransitionSize, transition_size(rules));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_bucket_lifecycle(const Service& service, Request& request) {
  co_return co_await respond_removed(service, request, metadata::DOCUMENT_LIFECYCLE);
}

}  // namespace gabion::gateway::s3
