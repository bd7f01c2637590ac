// What policies would say, without doing anything.
// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_SimulatePrincipalPolicy.html
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/policy_tester.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kQuestionsMax = 1000;

std::string_view decision_name(policy::Decision decision) {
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

template <class Facts>
void add_facts(const Call& call, Facts& facts) {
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

void write_answer(Call& call, const policy::Rehearsal& request, policy::Decision decision) {
  call.out.open("member");
  call.out.text("EvalActionName", request.action);
  call.out.text("EvalResourceName", request.resource);
  call.out.text("EvalDecision", decision_name(decision));
  call.out.open("MatchedStatements");
  call.out.close("MatchedStatements");
  call.out.open("MissingContextValues");
  for (const std::string& key : request.missing) call.out.text("member", key);
  call.out.close("MissingContextValues");
  call.out.close("member");
}

// As on AWS, only the identity's policies count, unless it is `as_request`.
task<ApiResult<>> simulate(const Backend& backend, Call& call, Identity identity, bool as_request) {
  CO_TRY(const auto more, parse_all(call.parameters.list("PolicyInputList")));
  CO_TRY(const auto boundaries, parse_all(call.parameters.list("PermissionsBoundaryPolicyInputList")));
  if (!call.get("ResourcePolicy").empty()) co_return ApiError(kNotImplemented, "ResourcePolicy is not supported.");
  identity.policies.insert(identity.policies.end(), more.begin(), more.end());
  if (!boundaries.empty()) identity.boundary = boundaries.front();
  const auto actions = call.parameters.list("ActionNames");
  auto resources = call.parameters.list("ResourceArns");
  if (resources.empty()) resources.push_back("*");
  if (actions.empty()) co_return ApiError(kValidationError, "The parameter ActionNames is required.");
  if (actions.size() * resources.size() > kQuestionsMax) co_return ApiError(kValidationError,
      "There are too many combinations of actions and resources.");

  const CallerFacts own(identity, backend.clock.wall());
  MoreFacts facts(own);
  add_facts(call, facts);
  const auto who = std::make_shared<const Identity>(identity);
  call.out.open("EvaluationResults");
  for (const std::string& action : actions) {
    for (const std::string& resource : resources) {
      policy::Rehearsal request;
      request.action = action;
      request.resource = resource;
      if (!as_request) {
        write_answer(call, request, decide_own(identity, facts, action, resource));
        continue;
      }
      add_facts(call, request.given);
      CO_TRY(const auto decision, for_api(co_await test_request(backend, call.context, *call.tenant, who, request)));
      write_answer(call, request, decision);
    }
  }
  call.out.close("EvaluationResults");
  call.out.boolean("IsTruncated", false);
  co_return ApiResult<>();
}

}  // namespace

task<ApiResult<>> simulate_principal_policy(const Backend& backend, Call& call) {
  CO_TRY(Identity identity, identity_in(call));
  CO_TRY(const bool as_request, call.boolean("AsRequest"));
  co_return co_await simulate(backend, call, std::move(identity), as_request);
}

task<ApiResult<>> simulate_custom_policy(const Backend& backend, Call& call) {
  Identity nobody;
  nobody.tenant = call.tenant->name();
  nobody.arn = root_arn(nobody.tenant);
  nobody.principals = {nobody.arn};
  co_return co_await simulate(backend, call, std::move(nobody), false);
}

}  // namespace gabion::gateway::iam::api
