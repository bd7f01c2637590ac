// What policies would say, without doing anything.
// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_SimulatePrincipalPolicy.html
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kQuestionsMax = 1000;

std::string_view name_of(policy::Decision decision) {
  if (decision == policy::Decision::allowed) return "allowed";
  return decision == policy::Decision::denied ? "explicitDeny" : "implicitDeny";
}

ApiResult<std::vector<PolicyPtr>> parse_all(const std::vector<std::string>& documents) {
  std::vector<PolicyPtr> out;
  for (const std::string& document : documents) {
    TRY(PolicyPtr policy, for_policy(policy::parse(document, policy::Kind::identity)));
    out.push_back(std::move(policy));
  }
  return out;
}

void add_facts(const Call& call, MoreFacts& facts) {
  for (const std::string& entry : call.parameters.members("ContextEntries")) {
    const std::string key = call.get(entry + ".ContextKeyName");
    for (const std::string& value : call.parameters.list(entry + ".ContextKeyValues")) facts.add(key, value);
  }
}

// The user, group or role that a question is about, as an identity.
ApiResult<Identity> identity_in(const Call& call) {
  TRY(const std::string arn, call.require("PolicySourceArn"));
  const TenantData& data = call.tenant->data();
  const std::string name = arn.substr(arn.rfind('/') + 1);
  const std::string account = "arn:aws:iam::" + call.tenant->name();
  const User* const user = arn.starts_with(account + ":user/") ? data.users.find(name) : nullptr;
  const Role* const role = arn.starts_with(account + ":role/") ? data.roles.find(name) : nullptr;
  const IdentityPtr found = user ? call.tenant->identity(user->id()) : role ? call.tenant->identity(role->id()) : nullptr;
  if (!found) return ApiError(kNoSuchEntity, fmt::format("{} is not an enabled user or role.", arn));
  return *found;
}

void write_answer(Call& call, const std::string& action, const std::string& resource, policy::Decision decision) {
  call.out.open("member");
  call.out.text("EvalActionName", action);
  call.out.text("EvalResourceName", resource);
  call.out.text("EvalDecision", name_of(decision));
  call.out.open("MatchedStatements");
  call.out.close("MatchedStatements");
  call.out.open("MissingContextValues");
  call.out.close("MissingContextValues");
  call.out.close("member");
}

ApiResult<> simulate(Call& call, Identity identity, WallMicros now) {
  TRY(const auto more, parse_all(call.parameters.list("PolicyInputList")));
  TRY(const auto boundaries, parse_all(call.parameters.list("PermissionsBoundaryPolicyInputList")));
  if (!call.get("ResourcePolicy").empty()) return ApiError(kNotImplemented, "ResourcePolicy is not supported.");
  identity.policies.insert(identity.policies.end(), more.begin(), more.end());
  if (!boundaries.empty()) identity.boundary = boundaries.front();
  const auto actions = call.parameters.list("ActionNames");
  auto resources = call.parameters.list("ResourceArns");
  if (resources.empty()) resources.push_back("*");
  if (actions.empty()) return ApiError(kValidationError, "The parameter ActionNames is required.");
  if (actions.size() * resources.size() > kQuestionsMax) return ApiError(kValidationError,
      "There are too many combinations of actions and resources.");

  const CallerFacts own(identity, now);
  MoreFacts facts(own);
  add_facts(call, facts);
  const policy::Caller caller = caller_of(identity);
  call.out.open("EvaluationResults");
  for (const std::string& action : actions) {
    for (const std::string& resource : resources) {
      const policy::Question question{action, resource, caller, facts};
      write_answer(call, action, resource, policy::decide(question, rights_of(identity), nullptr, policy::Side::own_account));
    }
  }
  call.out.close("EvaluationResults");
  call.out.boolean("IsTruncated", false);
  return {};
}

}  // namespace

task<ApiResult<>> simulate_principal_policy(const Backend& backend, Call& call) {
  CO_TRY(Identity identity, identity_in(call));
  co_return simulate(call, std::move(identity), backend.clock.wall());
}

task<ApiResult<>> simulate_custom_policy(const Backend& backend, Call& call) {
  Identity nobody;
  nobody.tenant = call.tenant->name();
  nobody.arn = root_arn(nobody.tenant);
  nobody.principals = {nobody.arn};
  co_return simulate(call, std::move(nobody), backend.clock.wall());
}

}  // namespace gabion::gateway::iam::api
