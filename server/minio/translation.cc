#include "server/minio/translation.h"

#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include "common/text.h"
#include "gateway/policy/minio_meaning.h"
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

// An Allow must name admin actions to grant them, while a Deny covers them with "*" and NotAction as well.
// translate_policy() has checked the statement's shape.
Result<void> add_admin_statement(const boost::json::object& given, boost::json::array& statements) {
  const bool denies = given.at("Effect") == "Deny";
  const bool excepts = !minio::as_list(given.if_contains("NotAction")).empty();
  boost::json::array patterns;
  for (const boost::json::value& action : minio::as_list(given.if_contains(excepts ? "NotAction" : "Action"))) {
    const std::string_view name = action.get_string();
    if (!is_minio_action(name)) return Error(Errc::invalid, fmt::format("'{}' is not an action of MinIO", name));
    if (excepts ? denies : name.starts_with(kAdminService) || (denies && name == "*")) patterns.push_back(action);
  }
  if (patterns.empty()) return {};
  const boost::json::value* const written = given.if_contains("Condition");
  boost::json::value condition = written != nullptr && !written->is_null() ? *written : boost::json::value(boost::json::object());
  if (!condition.is_object()) return Error(Errc::invalid, "Condition must be an object");
  const std::string_view name = excepts ? "ForAnyValue:StringNotLike" : "ForAnyValue:StringLike";
  boost::json::value& tests = condition.get_object().emplace(name, boost::json::object()).first->value();
  if (!tests.is_object()) return Error(Errc::invalid, "a condition must be an object of keys");
  tests.get_object()[kMinioActionKey] = std::move(patterns);
  statements.push_back({{"Effect", given.at("Effect")}, {"Action", "iam:*"}, {"Resource", "*"}, {"Condition", condition}});
  gateway::policy::adapt_minio_statement(statements.back());
  return {};
}

}  // namespace

Result<boost::json::array> translate(const boost::json::value& document) {
  TRY(minio::Policy policy, minio::translate_policy(document));
  if (!document.get_object().contains("Statement")) return Error(Errc::invalid, "the policy has no Statement");
  for (const boost::json::value& statement : minio::as_list(document.get_object().if_contains("Statement"))) {
    TRY_OK(add_admin_statement(statement.get_object(), policy.statements));
  }
  // AWS's grammar has no empty policy.
  if (policy.statements.empty()) policy.statements.push_back({{"Effect", "Allow"}, {"Action", "none:None"}, {"Resource", "*"}});
  return std::move(policy.statements);
}

}  // namespace gabion::serve::mc
