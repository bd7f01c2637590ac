// Rewrites the users and roles that a policy names, as principals or in conditions on aws:PrincipalArn and aws:username. Pure.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace gabion::gateway::policy {

// For a bare user name, `account` is empty.
using PrincipalReplacement = std::function<std::string(std::string_view arn, std::string_view account)>;

// Returns `text` itself, with its white space, if nothing changes or it is no policy.
std::string replace_user_principals(std::string text, const PrincipalReplacement& replace);

}  // namespace gabion::gateway::policy
