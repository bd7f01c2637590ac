// Get, Put and DeleteBucketReplication: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketReplication.html
#include <set>

#include "gateway/s3/bucket/replication_body.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/replication.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kReplicationBytesMax = 512 * KiB;
constexpr ErrorCode kNoReplication{"ReplicationConfigurationNotFoundError", 404, "The replication configuration was not found"};

// Without rules when the bucket has no such document.
task<S3Result<upkeep::ReplicationRules>> read_replication(const Service& service, const Request& request) {
  upkeep::ReplicationRules out;
  CO_TRY(const auto document, co_await service.buckets.document(request, metadata::DOCUMENT_REPLICATION));
  if (!document || out.ParseFromString(document->content())) co_return out;
  co_return failure(request, Error(Errc::corrupt, "the replication rules of a bucket cannot be read"));
}

task<S3Result<>> check_remotes(const Service& service, const Request& request, const upkeep::ReplicationRules& rules) {
  Replication* const replication = service.options.replication;
  if (replication == nullptr) co_return not_implemented("PutBucketReplication", "This node has no replication service.");
  std::set<std::string> names;
  for (const upkeep::ReplicationRule& rule : rules.rules()) names.insert(rule.remote());
  for (const std::string& name : names) {
    const auto known = co_await replication->has_remote(request.context, request.bucket.record.owner(), name);
    if (!known) co_return failure(request, known.error());
    if (*known) continue;
    co_return invalid_argument("The tenant has no such remote. An operator adds one with `gabion admin remote add --tenant`.",
                               "Bucket", name);
  }
  co_return S3Result<>();
}

// A rule that leaves out existing objects keeps its beginning as long as it keeps its id.
void set_rule_beginnings(upkeep::ReplicationRules& next, const upkeep::ReplicationRules& before, WallMicros now) {
  for (upkeep::ReplicationRule& rule : *next.mutable_rules()) {
    if (!rule.has_existing() || rule.existing()) continue;
    rule.set_since_us(now);
    for (const upkeep::ReplicationRule& old : before.rules()) {
      if (old.id() == rule.id() && old.since_us() != 0) rule.set_since_us(old.since_us());
    }
  }
}

}  // namespace

task<S3Result<>> get_bucket_replication(const Service& service, Request& request) {
  CO_TRY(const auto rules, co_await read_replication(service, request));
  if (rules.rules().empty()) co_return S3Error(kNoReplication).with("BucketName", request.target.bucket);
  co_return co_await respond_xml(request, replication_xml(rules));
}

task<S3Result<>> put_bucket_replication(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kReplicationBytesMax));
  CO_TRY(auto rules, parse_replication(std::move(body), service.rng));
  for (const upkeep::ReplicationRule& rule : rules.rules()) {
    if (rule.enabled()) CO_CHECK(service.buckets.authorize_export(request, rule.prefix()));
  }
  CO_CHECK(co_await check_remotes(service, request, rules));
  CO_TRY(const auto before, co_await read_replication(service, request));
  set_rule_beginnings(rules, before, service.clock.wall());
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_REPLICATION, rules.SerializeAsString()));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_bucket_replication(const Service& service, Request& request) {
  co_return co_await respond_removed(service, request, metadata::DOCUMENT_REPLICATION);
}

}  // namespace gabion::gateway::s3
