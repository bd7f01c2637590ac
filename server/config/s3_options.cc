#include "server/config/s3_options.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/objects/bucket_access.h"
#include "gateway/objects/names.h"

namespace gabion::serve {

Result<std::vector<DefaultBucket>> default_buckets(const Config& config) {
  std::vector<DefaultBucket> buckets;
  for (const std::string& item : config.default_buckets) {
    const std::size_t colon = item.find(':');
    const std::string name = item.substr(0, colon), access = colon == std::string::npos ? "none" : item.substr(colon + 1);
    if (!gateway::objects::is_valid_bucket_name(name)) {
      return Error(Errc::invalid, fmt::format("s3.default_buckets: '{}' is not a valid bucket name", name));
    }
    const DefaultBucket bucket{name, access == "download" || access == "public", access == "upload" || access == "public"};
    if (!bucket.downloads && !bucket.uploads && access != "none" && access != "private") {
      return Error(Errc::invalid, fmt::format("s3.default_buckets: '{}' is not private, download, upload or public", access));
    }
    buckets.push_back(bucket);
  }
  for (const std::string& name : config.bucket_folders) buckets.push_back({name});
  return buckets;
}

Result<void> check_s3(const Config& config) {
  if (!gateway::objects::parse_ownership(config.object_ownership)) {
    return Error(Errc::invalid, "s3.object_ownership must be BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter");
  }
  if (config.create_again != "yes" && config.create_again != "no") {
    return Error(Errc::invalid, "s3.create_again must be yes or no");
  }
  if (config.any_region != "yes" && config.any_region != "no") return Error(Errc::invalid, "s3.any_region must be yes or no");
  if (config.s3_metrics != "token" && config.s3_metrics != "public") {
    return Error(Errc::invalid, "s3.metrics must be token or public");
  }
  if (config.policy_rules != "aws" && config.policy_rules != "minio") {
    return Error(Errc::invalid, "s3.policy_rules must be aws or minio");
  }
  if (config.leading_slash != "keep" && config.leading_slash != "drop") {
    return Error(Errc::invalid, "s3.leading_slash must be keep or drop");
  }
  if (config.object_acls != "apply" && config.object_acls != "ignore") {
    return Error(Errc::invalid, "s3.object_acls must be apply or ignore");
  }
  for (const std::string& origin : config.cors_origins) {
    if (std::ranges::count(origin, '*') > 1) return Error(Errc::invalid, "s3.cors_origins: '" + origin + "' has more than one *");
  }
  TRY_OK(default_buckets(config));
  return {};
}

}  // namespace gabion::serve
