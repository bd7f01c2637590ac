// Identities for callers that are not IAM users: holders of a TempURL signature, and users of an external Keystone. Thread-safe.
#pragma once

#include <string_view>

#include "gateway/iam/directory.h"

namespace gabion::gateway::iam {

// Without rights of its own, a caller may do what ACLs and bucket policies grant to it.
enum class StandInRights { none, read, full, reseller };

// The federated user of the tenant whose name and id are `name`. nullptr if the tenant does not exist or is suspended.
IdentityPtr make_stand_in(const Directory& directory, std::string_view tenant, std::string_view name, StandInRights rights);
// What such an identity may do in its own tenant: `full` also for a reseller admin.
StandInRights account_rights(const Identity& stand_in);

}  // namespace gabion::gateway::iam
