// What the operator lets a tenant do. Pure.
#pragma once

#include "gateway/iam/accounts.pb.h"

namespace gabion::gateway::iam {

// Nobody is let into its buckets, and its users learn only that, and what they have used.
inline bool is_suspended(const Tenant& tenant) { return tenant.suspended() || tenant.has_deletion(); }

}  // namespace gabion::gateway::iam
