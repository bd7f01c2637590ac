// The lifecycle rules of a bucket as S3 writes them, and as they are stored. A parser of bytes from outside: bounded, and it
// refuses whatever cannot be carried out.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLifecycleConfiguration.html
#pragma once

#include <string>
#include <vector>

#include "common/rng.h"
#include "gateway/aws/error.h"
#include "gateway/upkeep/lifecycle.pb.h"

namespace gabion::gateway::objects {
class Layer;
}

namespace gabion::gateway::s3 {

// Rules without an id get one. Both forms are taken: with a filter, and the older one with a prefix alone.
S3Result<upkeep::Rules> parse_lifecycle(std::string body, Rng& rng);

// Whether the cluster has the storage classes that the rule needs.
S3Result<> check_lifecycle_rule(const objects::Layer& layer, const upkeep::Rule& rule);

// Whether `rule`, one of `rules`, would delete versions that MinIO keeps. MinIO ignores a count of versions in a rule with tags
// or sizes, and behind another count for the same keys. Here only a count without days gives way to an earlier one.
bool is_count_ignored_by_minio(const upkeep::Rules& rules, const upkeep::Rule& rule);

// For imports: as much of another server's rules as this cluster can carry out.
struct UsableRules {
  struct Omission {
    S3Error reason;  // names the rule
    bool only_transitions = false;
  };
  upkeep::Rules rules;
  std::vector<Omission> omissions;
};
S3Result<UsableRules> usable_lifecycle(const objects::Layer& layer, std::string body);

// As the client wrote them.
std::string lifecycle_xml(const upkeep::Rules& rules);

}  // namespace gabion::gateway::s3
