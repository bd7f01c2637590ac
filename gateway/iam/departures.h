// What is recorded when a user joins, is renamed or leaves, whichever API makes the change: the numbers of namesakes.h, the
// rights that a handover judges the user's links by, and the name of a deleted user, which files still show. Roles get only
// the numbers. Pure.
#pragma once

#include <string>

#include "gateway/iam/tenant_view.h"

namespace gabion::gateway::iam {

void record_principal_changes(const TenantView& before, TenantData& after);

// The tenant as if a disabled or deleted user were still there, with the groups and policies that it had then and that still
// exist. It must not be stored. The user is found only by id, and always has `at_departure`.
TenantData with_leaver_present(const TenantView& tenant, const User& leaver);

struct PolicyDrift {
  bool has_changed = false;
  std::string lost_limit;  // a clause that says why the limits of that moment are unknown; empty: they all still exist
};
// How the leaver's policies differ from those at the departure. Both arguments come from with_leaver_present().
PolicyDrift policy_drift(const TenantView& tenant, const User& leaver);

}  // namespace gabion::gateway::iam
