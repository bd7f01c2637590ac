#include "server/minio/translation.h"

#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include "common/text.h"
#include "gateway/policy/pattern.h"
#include "gateway/s3/bucket/policy_actions.h"
#include "maintenance/import/minio/policy.h"

namespace gabion::serve::mc {
namespace {

// Those that the commands here ask for.
constexpr std::string_view kAccountActions =
    "CreateUser DeleteUser ListUsers GetUser EnableUser DisableUser AddUserToGroup RemoveUserFromGroup GetGroup ListGroups "
    "EnableGroup DisableGroup CreatePolicy DeletePolicy GetPolicy ListUserPolicies AttachUserOrGroupPolicy "
    "UpdatePolicyAssociation "
    "CreateServiceAccount UpdateServiceAccount RemoveServiceAccount ListServiceAccounts";
constexpr std::string_view kAdminService = "admin:";

// A misspelled action would make a Deny useless. Those about other things than S3 and accounts have no effect either way.
bool is_minio_action(std::string_view action) {
  if (action == "*" || action.starts_with("kms:") || action.starts_with("sts:")) return true;
  if (!action.starts_with(kAdminService)) return action.starts_with("s3:") && gateway::s3::names_an_action(action);
  action.remove_prefix(kAdminService.size());
  const auto has = [text = to_lower(action)](std::string_view word) { return text.find(word) != std::string::npos; };
  const auto matches = [&](std::string_view name) { return gateway::policy::matches_wildcards(action, name); };
  return !(has("user") || has("group") || has("polic") || has("serviceacc")) ||
         std::ranges::any_of(split(kAccountActions, ' '), matches);
}

}  // namespace

Result<boost::json::array> translate(const boost::json::value& document) {
  TRY(minio::Policy policy, minio::translate_policy(document));
  if (!document.get_object().contains("Statement")) return Error(Errc::invalid, "the policy has no Statement");
  for (const boost::json::value& statement : minio::as_list(document.get_object().if_contains("Statement"))) {
    for (const char* const element : {"Action", "NotAction"}) {
      for (const boost::json::value& action : minio::as_list(statement.get_object().if_contains(element))) {
        const std::string_view name = action.get_string();
        if (!is_minio_action(name)) return Error(Errc::invalid, fmt::format("'{}' is not an action of MinIO", name));
      }
    }
  }
  // AWS's grammar has no empty policy.
  if (policy.statements.empty()) policy.statements.push_back({{"Effect", "Allow"}, {"Action", "none:None"}, {"Resource", "*"}});
  return std::move(policy.statements);
}

}  // namespace gabion::serve::mc
