// Finds the lifecycle rules and tenant defaults that name a storage class which does not exist. It reads the rules of every
// bucket, so plans and `doctor` ask, and the status does not.
#pragma once

#include "gateway/iam/directory.h"
#include "metadata/metadata.h"
#include "server/admin/problem.h"

namespace gabion::serve {

// One CLASS_MISSING for each such class. The references outlive the task.
task<Result<std::vector<Problem>>> missing_classes(metadata::Metadata& metadata, const gateway::iam::Directory& tenants,
                                                   Context ctx, const metadata::ClusterState& state);

}  // namespace gabion::serve
