#include "maintenance/replication/records.h"

#include "gateway/objects/bucket_documents.h"

namespace gabion::replication {

task<Result<gateway::upkeep::ReplicationRules>> read_rules(Context ctx, metadata::Metadata& metadata, metadata::BucketId bucket) {
  gateway::upkeep::ReplicationRules out;
  const auto document = co_await metadata.document(ctx, bucket, metadata::DOCUMENT_REPLICATION);
  if (!document && document.error().code != Errc::not_found) co_return document.error();
  if (!document || out.ParseFromString(document->content())) co_return out;
  co_return Error(Errc::corrupt, "the replication rules of a bucket cannot be read");
}

std::uint64_t rules_revision(const metadata::Bucket& bucket) {
  return gateway::objects::document_revision(bucket, metadata::DOCUMENT_REPLICATION);
}

}  // namespace gabion::replication
