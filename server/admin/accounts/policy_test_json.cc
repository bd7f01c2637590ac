#include "server/admin/accounts/policy_test_json.h"

#include <fmt/format.h>

#include "gateway/iam_api/policy_tester.h"
#include "gateway/s3/bucket/policy_actions.h"

namespace gabion::serve {
namespace {

Result<void> read_given_conditions(const std::vector<std::string>& conditions, gateway::policy::ListedFacts& out) {
  for (const std::string_view text : conditions) {
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos || text.find(':') > equals) {
      return Error(Errc::invalid, "write a condition as KEY=VALUE, for example aws:SourceIp=192.0.2.7");
    }
    out.add(trim(text.substr(0, equals)), std::string(trim(text.substr(equals + 1))));
  }
  return {};
}

// A typo must not read as proof that access is closed.
std::string explain_refusal(const std::string& action, gateway::policy::Decision decision) {
  const bool is_pattern = action.find_first_of("*?") != std::string::npos;
  const bool is_unknown =
      to_lower(action).starts_with("s3:") ? !gateway::s3::names_an_action(action) : action.find(':') == std::string::npos;
  if (is_pattern || is_unknown) return fmt::format("no request has the action '{}'; test one such as s3:GetObject", action);
  return std::string(gateway::policy::reason(decision));
}

}  // namespace

task<Result<doc::PolicyTest>> answer_policy_test(const gateway::iam::api::Backend& backend, Context ctx,
                                                 const gateway::iam::TenantView& tenant, const doc::PolicyQuery& given) {
  gateway::policy::Rehearsal request;
  request.action = given.action;
  request.resource = given.resource;
  if (given.conditions) CO_CHECK(read_given_conditions(*given.conditions, request.given));
  if (given.user.empty() || request.action.empty() || request.resource.empty()) {
    co_return Error(Errc::invalid, R"("user", "action" or "resource" is missing)");
  }
  const gateway::iam::User* const user = tenant.data().users.find(given.user);
  if (user == nullptr) co_return Error(Errc::not_found, fmt::format("there is no user named '{}'", given.user));
  doc::PolicyTest out;
  const gateway::iam::IdentityPtr who = tenant.identity(user->id());
  if (!who) {
    out.reason = "the user or the tenant is disabled";
    co_return out;
  }
  CO_TRY(const auto decision, co_await gateway::iam::api::test_request(backend, ctx, tenant, who, request));
  out.allowed = decision == gateway::policy::Decision::allowed;
  if (!out.allowed) out.reason = explain_refusal(request.action, decision);
  if (!request.missing.empty()) out.missing_conditions.emplace(request.missing.begin(), request.missing.end());
  co_return out;
}

}  // namespace gabion::serve
