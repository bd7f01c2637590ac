// Source: https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/granting.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/second_factor.h"
#include "gateway/iam_api/session_tags.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::string_view kAssumeRoleAction = "sts:AssumeRole";
constexpr std::string_view kTagSessionAction = "sts:TagSession";

// Who has assumed a role may assume another, but not go on for ever.
ApiResult<> check_seconds(const Call& call, const Role& role, std::uint64_t seconds) {
  if (seconds > std::max<std::uint64_t>(role.session_seconds_max(), kHour)) {
    return ApiError(kValidationError, "The requested DurationSeconds exceeds the MaxSessionDuration set for this role.");
  }
  if (call.caller->kind == Identity::Kind::role && seconds > kHour) {
    return ApiError(kValidationError,
                    "The requested DurationSeconds exceeds the 1 hour session limit for roles assumed by role chaining.");
  }
  return {};
}

// AWS's SDKs demand an ARN, so programs for MinIO make one up. A mistyped role must not pass for one: the session would have all
// the caller's rights.
bool names_no_role(const Backend& backend, const std::string& arn) {
  for (const std::string account : {"000000000000", "123456789012"}) {
    if (arn.starts_with("arn:aws:iam::" + account + ":")) return backend.directory.tenant(account) == nullptr;
  }
  return arn.empty() || (arn.starts_with("arn:") && !arn.starts_with("arn:aws:"));
}

}  // namespace

task<ApiResult<>> assume_role(const Backend& backend, Call& call) {
  // Clients that were written for MinIO name no role: they want a session of their own, narrowed by a policy.
  if (names_no_role(backend, call.get("RoleArn"))) co_return co_await get_own_session(backend, call);
  CO_CHECK(refuse_source_identity(call));
  CO_TRY(const RoleName name, role_in(call));
  CO_TRY(const std::string session_name, session_name_in(call, "RoleSessionName"));
  CO_TRY(const std::uint64_t seconds, call.number("DurationSeconds", kSessionSecondsMin, kRoleSecondsMax, kHour));
  CO_TRY(const auto second_factor, co_await check_second_factor(backend, call));

  MoreFacts facts(call.facts);
  facts.add("sts:RoleSessionName", session_name);
  if (const std::string* external = call.parameters.find("ExternalId")) facts.add("sts:ExternalId", *external);
  if (second_factor) {
    facts.add("aws:MultiFactorAuthPresent", "true");
    facts.add("aws:MultiFactorAuthAge", "0");
  }
  SessionClaims claims;
  CO_CHECK(add_session_tags(call, claims, facts));
  const policy::Caller caller = caller_of(*call.caller);
  const policy::Question question{kAssumeRoleAction, name.arn, caller, facts};
  const auto trusted = find_trusting_role(backend, name, question, call.caller.get());
  if (!trusted) co_return not_authorized(*call.caller, kAssumeRoleAction, name.arn);
  if (!claims.tags().empty()) {
    const policy::Question tagging{kTagSessionAction, name.arn, caller, facts};
    if (!find_trusting_role(backend, name, tagging, call.caller.get())) {
      co_return not_authorized(*call.caller, kTagSessionAction, name.arn);
    }
  }
  CO_CHECK(check_seconds(call, trusted->role, seconds));

  claims.MergeFrom(role_claims(*trusted, session_name));
  const Identity& who = *call.caller;
  claims.set_asker_tenant(who.issued_us ? who.asker_tenant : who.tenant);
  claims.set_asker(who.issued_us ? who.asker : who.id);
  CO_CHECK(add_policies(call, claims));
  claims.set_mfa_us(second_factor.value_or(0));
  CO_TRY(const Sessions::Issued session, grant(backend, call, std::move(claims), seconds));
  write_role_user(call.out, session);
  co_return ApiResult<>();
}

}  // namespace gabion::gateway::iam::api
