// Swift's quotas of a container, and of an account's containers with one storage policy. They count current objects, and are
// checked against the exact counts before a commit, so concurrent writes can exceed them together. References must outlive the
// tasks.
#pragma once

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

inline bool has_swift_quota(const Call& call) {
  const auto& container = call.bucket.container;
  return call.bucket.class_quotas || (container && (container->has_quota_bytes() || container->has_quota_objects()));
}
// Whether the key may become an object of this size.
task<Outcome<>> check_swift_quotas(const Backend& backend, const Call& call, std::string_view key, std::uint64_t size);

// In the order of `buckets`. ServiceUnavailable while the objects from before an upgrade are still being counted.
task<Outcome<std::vector<metadata::BucketCount>>> count_current(const Backend& backend, const Call& call,
                                                                std::vector<metadata::BucketId> buckets);

}  // namespace gabion::gateway::objects
