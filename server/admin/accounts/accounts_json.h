// How the admin API writes accounts. Secrets are never in it, but for a key that was just made. Pure.
#pragma once

#include "gateway/iam/accounts.h"
#include "server/admin/accounts/account_documents.h"

namespace gabion::serve {

doc::Tenant tenant_json(const gateway::iam::TenantView& tenant);
doc::User user_json(const gateway::iam::TenantView& tenant, const gateway::iam::User& user);
doc::Group user_group_json(const gateway::iam::TenantView& tenant, const gateway::iam::Group& group);
doc::Role role_json(const gateway::iam::TenantView& tenant, const gateway::iam::Role& role);
// `owner`: name of the user; "": root.
doc::AccessKey key_json(const gateway::iam::AccessKey& key, const std::string& owner, gateway::iam::LastUse::When used);
doc::NewKey new_key_json(const gateway::iam::NewKey& key, const std::string& tenant);
// With its document where it is asked for alone.
enum class Document { without, with };
doc::Policy policy_json(const gateway::iam::TenantView& tenant, const gateway::iam::ManagedPolicy& policy, Document document);
doc::Policy builtin_json(const gateway::iam::TenantView& tenant, std::string_view arn, Document document);

}  // namespace gabion::serve
