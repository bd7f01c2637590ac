#include "gateway/objects/public_buckets.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "gateway/objects/acl.h"
#include "gateway/objects/container_acl.h"
#include "gateway/objects/names.h"

namespace gabion::gateway::objects {

bool is_public_bucket(const BucketAccess& bucket) {
  if (bucket.policy && bucket.policy->is_public() && !bucket.block.restrict_public_buckets) return true;
  if (bucket.block.ignore_public_acls) return false;
  if (bucket.acl && bucket.acl->is_public()) return true;
  return bucket.container &&
         (is_public_container_acl(bucket.container->read_acl()) || is_public_container_acl(bucket.container->write_acl()));
}

std::string tenant_prefix(const metadata::Bucket& bucket) {
  return name_in_tenant(bucket.name()) == bucket.name() ? std::string() : bucket.owner() + ":";
}

std::string visitor_path(const metadata::Bucket& bucket) {
  const std::string_view name = name_in_tenant(bucket.name());
  const bool is_s3_name = name.find(':') == std::string_view::npos && is_addressable_bucket_name(name);
  if (is_s3_name) return fmt::format("/{}{}/", tenant_prefix(bucket), name);
  return fmt::format("/v1/AUTH_{}/{}/", bucket.owner(), percent_encode(name, Slash::encode));
}

}  // namespace gabion::gateway::objects
