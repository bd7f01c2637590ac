// The authorized read of one node of Call::bucket. References must outlive the task.
#pragma once

#include <string_view>

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// `action` is s3:ListBucket or s3:ListBucketVersions. A refusal names no path, and is the same whether or not the node exists.
task<Outcome<metadata::TreePage>> read_node(const Backend& backend, const Call& call, const NodeRef& ref,
                                            metadata::TreeRequest request, std::string_view action);

}  // namespace gabion::gateway::objects
