// A binding or a new mapping of groups must not end a Deny. Copying it could copy an Allow too, so these checks fail with
// `conflict`, and an administrator decides. The named users must exist. Pure.
#pragma once

#include <map>
#include <string>

#include "common/result.h"
#include "gateway/iam/tenant_data.h"

namespace gabion::gateway::iam::api {

// The policies and the boundary that limited the user `former` must limit the user `bound`, which may be the same one.
Result<void> check_no_deny_ends(const TenantData& before, const std::string& former, const TenantData& after,
                                const std::string& bound);
// The same for the statements that tell the two users apart, also in bucket and trust policies.
Result<void> check_named_denials(const TenantData& data, const std::string& former, const std::string& bound,
                                 const std::map<std::string, std::string>& bucket_policies);

}  // namespace gabion::gateway::iam::api
