// The XML of a bucket's replication rules, in both versions of S3's schema. What is not supported is refused by name. Pure.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/replication-add-config.html
#pragma once

#include <string>

#include "common/rng.h"
#include "gateway/aws/error.h"
#include "gateway/upkeep/replication.pb.h"

namespace gabion::gateway::s3 {

S3Result<upkeep::ReplicationRules> parse_replication(std::string body, Rng& rng);
std::string replication_xml(const upkeep::ReplicationRules& rules);

}  // namespace gabion::gateway::s3
