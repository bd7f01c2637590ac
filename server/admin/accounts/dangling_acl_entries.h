// Swift ACL entries may name a tenant that does not exist yet. Creating that tenant would give its first key access through them.
#pragma once

#include <string>

#include "gateway/iam/accounts.h"

namespace gabion::serve {

// Fails with `denied` if the ACL of a container or an account names the tenant. References must outlive the task.
task<Result<void>> check_no_acl_names_tenant(metadata::Metadata& metadata, gateway::iam::Accounts& accounts,
                                             const gateway::iam::Directory& directory, Context ctx, std::string tenant);

}  // namespace gabion::serve
