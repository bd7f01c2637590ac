// Mapped groups with a Deny, whose members gain access when they drop out. Pure.
#pragma once

#include "common/result.h"
#include "gateway/iam/tenant_data.h"

namespace gabion::gateway::ldap {

bool has_deny(const iam::TenantData& data, const iam::Group& group);

// conflict if such a group would lose members because `settings` do not map it.
Result<void> check_denials_mapped(const iam::TenantData& data, const iam::LdapSettings& settings);

}  // namespace gabion::gateway::ldap
