// The settings of a tenant's directory, from and to the documents of the admin API. Thread-safe.
#pragma once

#include "gateway/iam_api/call.h"
#include "gateway/ldap/service.h"
#include "server/admin/accounts/people_documents.h"

namespace gabion::serve {

// Stores the settings in `data`, and creates the groups that it names.
Result<void> put_ldap_settings(const doc::LdapRequest& given, const gateway::iam::api::Backend& backend,
                               gateway::iam::TenantData& data);

doc::Ldap ldap_json(const gateway::iam::TenantData& data);
doc::LdapSync ldap_sync_json(const gateway::ldap::SyncReport& report);

}  // namespace gabion::serve
