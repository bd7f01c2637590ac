// How the admin API writes accounts. Secrets are never in it, but for a key that was just made. Pure.
#pragma once

#include <boost/json.hpp>

#include "gateway/iam/accounts.h"

namespace gabion::serve {

boost::json::object tenant_json(const gateway::iam::TenantView& tenant);
boost::json::object user_json(const gateway::iam::TenantView& tenant, const gateway::iam::User& user);
boost::json::object user_group_json(const gateway::iam::TenantView& tenant, const gateway::iam::Group& group);
boost::json::object role_json(const gateway::iam::TenantView& tenant, const gateway::iam::Role& role);
// `owner`: name of the user; "": root.
boost::json::object key_json(const gateway::iam::AccessKey& key, const std::string& owner, gateway::iam::LastUse::When used);
boost::json::object new_key_json(const gateway::iam::NewKey& key, const std::string& tenant);
// With its document where it is asked for alone.
enum class Document { without, with };
boost::json::object policy_json(const gateway::iam::TenantView& tenant, const gateway::iam::ManagedPolicy& policy,
                                Document document);
boost::json::object builtin_json(const gateway::iam::TenantView& tenant, std::string_view arn, Document document);

}  // namespace gabion::serve
