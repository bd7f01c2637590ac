// Sources: https://docs.aws.amazon.com/STS/latest/APIReference/API_GetSessionToken.html, API_GetFederationToken.html,
// API_GetCallerIdentity.html
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/granting.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/second_factor.h"

namespace gabion::gateway::iam::api {
namespace {

// A session of whoever asks. It can do no more than the key that it was asked with, and ends with it.
ApiResult<SessionClaims> own_claims(const Call& call, SessionClaims::Kind kind) {
  if (call.temporary) return ApiError(kAccessDenied, "Cannot call this with session credentials");
  SessionClaims claims;
  claims.set_kind(kind);
  claims.set_tenant(call.caller->tenant);
  claims.set_account(call.caller->account);
  claims.set_principal(call.caller->id);
  return claims;
}

// Root's own sessions last an hour at most, whatever was asked for.
ApiResult<std::uint64_t> own_seconds(const Call& call) {
  TRY(const std::uint64_t seconds, call.number("DurationSeconds", kSessionSecondsMin, kOwnSecondsMax, kRoleSecondsMax));
  return call.caller->kind == Identity::Kind::root ? std::min(seconds, kHour) : seconds;
}

}  // namespace

task<ApiResult<>> get_session_token(const Backend& backend, Call& call) {
  CO_TRY(SessionClaims claims, own_claims(call, SessionClaims::OWN));
  CO_TRY(const std::uint64_t seconds, own_seconds(call));
  CO_TRY(const auto second_factor, co_await check_second_factor(backend, call));
  claims.set_mfa_us(second_factor.value_or(0));
  CO_CHECK(grant(backend, call, std::move(claims), seconds));
  co_return ApiResult<>();
}

task<ApiResult<>> get_own_session(const Backend& backend, Call& call) {
  CO_TRY(SessionClaims claims, own_claims(call, SessionClaims::OWN));
  constexpr std::uint64_t kWeek = 168 * kHour;
  CO_TRY(const std::uint64_t seconds, call.number("DurationSeconds", kSessionSecondsMin, kWeek, kHour));
  CO_CHECK(refuse_tags(call));
  CO_CHECK(add_policies(call, claims));
  CO_TRY(const Sessions::Issued session, grant(backend, call, std::move(claims), seconds));
  write_role_user(call.out, session);
  co_return ApiResult<>();
}

task<ApiResult<>> get_federation_token(const Backend& backend, Call& call) {
  CO_TRY(SessionClaims claims, own_claims(call, SessionClaims::FEDERATED));
  CO_TRY(const std::string name, session_name_in(call, "Name"));
  CO_TRY(const std::uint64_t seconds, own_seconds(call));
  CO_CHECK(refuse_tags(call));
  CO_CHECK(add_policies(call, claims));
  claims.set_name(name);
  constexpr std::string_view kAction = "sts:GetFederationToken";
  const std::string resource = fmt::format("arn:aws:sts::{}:federated-user/{}", call.caller->tenant, name);
  const policy::Caller caller = caller_of(*call.caller);
  const policy::Question question{kAction, resource, caller, call.facts};
  const auto decision = policy::decide(question, rights_of(*call.caller), nullptr, policy::Side::own_account);
  if (decision != policy::Decision::allowed) co_return not_authorized(*call.caller, kAction, resource);
  CO_TRY(const Sessions::Issued session, grant(backend, call, std::move(claims), seconds));
  call.out.open("FederatedUser");
  call.out.text("FederatedUserId", session.identity->id);
  call.out.text("Arn", session.identity->arn);
  call.out.close("FederatedUser");
  co_return ApiResult<>();
}

task<ApiResult<>> get_caller_identity(const Backend&, Call& call) {
  call.out.text("UserId", call.caller->kind == Identity::Kind::root ? call.caller->tenant : call.caller->id);
  call.out.text("Account", call.caller->tenant);
  call.out.text("Arn", call.caller->arn);
  co_return ApiResult<>();
}

}  // namespace gabion::gateway::iam::api
