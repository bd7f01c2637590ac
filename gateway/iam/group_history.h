// The record of when users joined and left groups. Share links need it to tell a membership that has lasted from one that was
// taken away and given again. A membership that the directory takes away and gives again counts as unbroken, because that is
// how a mistake there is corrected. Pure.
#pragma once

#include "gateway/iam/tenant_data.h"

namespace gabion::gateway::iam {

inline constexpr int kPastStaysMax = 50;        // of one user; older ones are forgotten
inline constexpr int kResumableStaysMax = 200;  // besides those

// Updates User.stays and Tenant.group_changes in `after`. Changes nothing if no user's groups differ.
void record_group_changes(const TenantData& before, TenantData& after);

}  // namespace gabion::gateway::iam
