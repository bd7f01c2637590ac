// The names of replication's records in group 0 (progress.proto), and the rules of a bucket as the metadata has them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "maintenance/replication/rules.h"
#include "metadata/metadata.h"

namespace gabion::replication {

inline constexpr std::string_view kRecordFolder = "replication/";
// Below the folder, each followed by a stream's name.
inline constexpr std::string_view kProgressRecords = "progress/";
inline constexpr std::string_view kOrderRecords = "order/";

inline std::string stream_name(metadata::BucketId bucket, std::string_view destination) {
  return std::to_string(bucket).append("/").append(destination);
}

// Without rules if the bucket has none.
task<Result<gateway::upkeep::ReplicationRules>> read_rules(Context ctx, metadata::Metadata& metadata, metadata::BucketId bucket);
// 0 if the bucket has none.
std::uint64_t rules_revision(const metadata::Bucket& bucket);

}  // namespace gabion::replication
