// The rules between limits: a tenant cannot raise what an operator has set, and new users get the tenant's defaults. Pure.
#pragma once

#include "common/result.h"
#include "gateway/iam/tenant_view.h"

namespace gabion::gateway::iam {

// denied if a limit is missing from `limits` or higher there than in its ceiling.
Result<void> check_below_ceiling(const Limits& limits);

// To the users of `after` whom `before` does not have, unless they came with limits.
void give_default_limits(const TenantView& before, TenantData& after);

}  // namespace gabion::gateway::iam
