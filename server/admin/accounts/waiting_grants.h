// A Swift ACL may name a tenant that does not exist. Whoever creates that tenant gets the grant with its key.
#pragma once

#include <string>

#include "gateway/iam/accounts.h"

namespace gabion::serve {

// denied if the ACL of a container or an account names the tenant. References must outlive the task.
task<Result<void>> check_no_grant_waits(metadata::Metadata& metadata, gateway::iam::Accounts& accounts,
                                        const gateway::iam::Directory& directory, Context ctx, std::string tenant);

}  // namespace gabion::serve
