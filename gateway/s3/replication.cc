#include "gateway/s3/replication.h"

namespace gabion::gateway::s3 {
namespace {

bool has_replication_rules(const Request& request) {
  return objects::document_revision(request.bucket.record, metadata::DOCUMENT_REPLICATION) != 0;
}

}  // namespace

S3Result<std::optional<objects::Stamp>> read_stamp(const Request& request) {
  const std::string* const text = request.head.find(objects::kStampHeader);
  if (!text) return std::optional<objects::Stamp>();
  auto stamp = objects::Stamp::parse(*text);
  if (!stamp) return invalid_argument("The stamp of the replica is malformed.", objects::kStampHeader, *text);
  return stamp;
}

bool concerns_replication(const Request& request, const metadata::Version& version) {
  return version.has_source() || has_replication_rules(request) || request.head.find(objects::kAskStampHeader) != nullptr;
}

task<void> tell_replication(const Service& service, Request& request, const metadata::Version& version) {
  const metadata::Bucket& bucket = request.bucket.record;
  if (request.head.find(objects::kAskStampHeader) != nullptr) {
    request.exchange.set_header(objects::kStampHeader, objects::stamp_of(request.version_ids, bucket.id(), version).text());
  }
  std::string_view status = version.source().replica() ? "REPLICA" : "";
  if (status.empty() && has_replication_rules(request) && service.options.replication != nullptr) {
    const auto found = co_await service.options.replication->status(request.context, bucket, request.target.key, version);
    status = found ? *found : "PENDING";  // the object can be served although its progress cannot be read
  }
  if (!status.empty()) request.exchange.set_header("x-amz-replication-status", status);
}

void identify_cluster(const Service& service, Request& request) {
  if (service.options.replication == nullptr || !request.identity || request.head.get("x-gabion-identify") != "true") return;
  request.exchange.set_header("x-gabion-cluster", service.options.replication->cluster_id());
  request.exchange.set_header("x-gabion-tenant", request.identity->tenant);
}

}  // namespace gabion::gateway::s3
