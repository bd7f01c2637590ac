#include "server/minio/translation.h"

#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include "common/text.h"
#include "gateway/policy/pattern.h"
#include "maintenance/import/minio/policy.h"

namespace gabion::serve::mc {
namespace {

struct AdminAction {
  std::string_view name;
  std::string_view own;        // IAM actions that an Allow grants and a Deny forbids
  std::string_view also = {};  // which the command needs too. Other commands share them, so a Deny leaves them alone
};

// No row grants an action with which its holder could do more than in MinIO. Some commands therefore need several rows.
constexpr AdminAction kAdminActions[] = {
    {"CreateUser", "CreateUser CreateAccessKey", "DeleteAccessKey EnableUser DisableUser"},
    {"DeleteUser", "DeleteUser", "DeleteAccessKey"},
    {"ListUsers", "ListUsers", "ListAttachedUserPolicies ListGroupsForUser"},
    {"GetUser", "GetUser", "ListAttachedUserPolicies ListGroupsForUser"},
    {"EnableUser", "EnableUser"},
    {"DisableUser", "DisableUser"},
    {"AddUserToGroup", "AddUserToGroup CreateGroup"},
    {"RemoveUserFromGroup", "RemoveUserFromGroup DeleteGroup"},
    {"GetGroup", "GetGroup", "ListAttachedGroupPolicies"},
    {"ListGroups", "ListGroups"},
    {"EnableGroup", "EnableGroup"},
    {"DisableGroup", "DisableGroup"},
    {"CreatePolicy", "CreatePolicy CreatePolicyVersion", "DeletePolicyVersion"},
    {"DeletePolicy", "DeletePolicy"},
    {"GetPolicy", "GetPolicy GetPolicyVersion"},
    {"ListUserPolicies", "ListPolicies GetAccountAuthorizationDetails", "GetPolicyVersion"},
    {"AttachUserOrGroupPolicy", "AttachUserPolicy DetachUserPolicy AttachGroupPolicy DetachGroupPolicy"},
    {"UpdatePolicyAssociation", "AttachUserPolicy DetachUserPolicy AttachGroupPolicy DetachGroupPolicy"},
    {"CreateServiceAccount", "CreateAccessKey"},
    {"UpdateServiceAccount", "UpdateAccessKey"},
    {"RemoveServiceAccount", "DeleteAccessKey"},
    {"ListServiceAccounts", "ListAccessKeys"},
};
constexpr std::string_view kOtherServices[] = {"admin:", "kms:", "sts:"};

// An Allow must name admin actions to grant them. A Deny covers them with "*" and NotAction as well.
bool covers(const boost::json::object& statement, const std::string& action, bool denies) {
  const auto matches = [&](const boost::json::value& pattern) {
    return (denies || pattern != "*") && gateway::policy::matches_wildcards(pattern.get_string(), action);
  };
  const boost::json::array excepted = minio::as_list(statement.if_contains("NotAction"));
  if (!excepted.empty()) return denies && std::ranges::none_of(excepted, matches);
  return std::ranges::any_of(minio::as_list(statement.if_contains("Action")), matches);
}

// translate_policy() has checked the statement's shape.
void add_admin_statement(const boost::json::object& given, boost::json::array& statements) {
  const bool denies = given.at("Effect") == "Deny";
  std::set<std::string> actions;
  for (const AdminAction& row : kAdminActions) {
    if (!covers(given, fmt::format("admin:{}", row.name), denies)) continue;
    const std::string names = fmt::format("{} {}", row.own, denies ? "" : row.also);
    for (const std::string_view name : split(trim(names), ' ')) actions.insert(fmt::format("iam:{}", name));
  }
  if (actions.empty()) return;
  boost::json::object statement{{"Effect", given.at("Effect")}, {"Action", boost::json::value_from(actions)}, {"Resource", "*"}};
  const boost::json::value* const condition = given.if_contains("Condition");
  if (condition != nullptr && !condition->is_null()) statement["Condition"] = *condition;
  minio::use_names_for_ids(statements.emplace_back(std::move(statement)));
}

}  // namespace

Result<boost::json::array> translate(const boost::json::value& document) {
  TRY(minio::Policy policy, minio::translate_policy(document));
  if (!document.get_object().contains("Statement")) return Error(Errc::invalid, "the policy has no Statement");
  for (const std::string& action : policy.dropped) {
    if (std::ranges::any_of(kOtherServices, [&](std::string_view service) { return action.starts_with(service); })) continue;
    return Error(Errc::invalid, fmt::format("'{}' is not an action of MinIO", action));
  }
  for (const boost::json::value& statement : minio::as_list(document.get_object().if_contains("Statement"))) {
    add_admin_statement(statement.get_object(), policy.statements);
  }
  // AWS's grammar has no empty policy.
  if (policy.statements.empty()) policy.statements.push_back({{"Effect", "Allow"}, {"Action", "none:None"}, {"Resource", "*"}});
  return std::move(policy.statements);
}

}  // namespace gabion::serve::mc
