// What is recorded when a user joins, is renamed or leaves, whichever API makes the change: the numbers of namesakes.h, the
// rights that a handover judges the user's links by, and the name of a deleted user, which files still show. Pure.
#pragma once

#include "gateway/iam/tenant_view.h"

namespace gabion::gateway::iam {

// False if `after` needed nothing.
bool record_user_changes(const TenantView& before, TenantData& after);

// The tenant as if a disabled or deleted user were still there, with the groups and policies that it had then and that still
// exist. It must not be stored. The user is found only by id, and always has `at_departure`.
TenantData with_leaver_present(const TenantView& tenant, const User& leaver);

}  // namespace gabion::gateway::iam
